package io.quorate.logins;

import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPConnectionOptions;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.extensions.StartTLSExtendedRequest;
import io.quorate.logins.LdapSettings.Server;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the servers of the directory. Each login has a connection of its own: a bind changes
 * who a connection is, and firewalls silently drop those that idle. Thread-safe.
 */
final class LdapServers {

  /** What is asked on one connection. */
  interface Conversation<T> {
    T run(LDAPConnection connection) throws LDAPException;
  }

  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private static final int MAX_FAILED_ADDRESSES = 1_000;
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  private final List<Server> servers;
  private final boolean usesStartTls;
  private final ClientSockets sockets;
  private final Resolver resolver;

  /** When addresses have last failed. The name of a domain has one for each of its controllers. */
  private final Map<InetAddress, Long> failedAt = new ConcurrentHashMap<>();

  /** The server that is asked first: the one after the last that failed. */
  private volatile int first;

  /**
   * Connects to nothing yet: a node must start while the directory is down.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  LdapServers(SettingValues settings, Resolver resolver) throws IOException {
    this.resolver = resolver;
    this.servers = settings.get(LdapSettings.SERVERS);
    this.usesStartTls = settings.get(LdapSettings.START_TLS).equals("true");
    for (Server server : servers) {
      if (!server.isLdaps() && !usesStartTls && !LdapSettings.isLoopback(server.host())) {
        throw new IOException(
            "ldap.start-tls = false would send passwords unencrypted: expected a loopback address"
                + " or ldaps:// in ldap.servers, got "
                + server);
      }
    }
    this.sockets =
        new ClientSockets(
            "ldap",
            settings.get(LdapSettings.CA),
            settings.get(LdapSettings.CERTIFICATE),
            settings.get(LdapSettings.KEY));
  }

  /**
   * Asks one server after the other, each for its share of the time that is left.
   *
   * @throws IOException if none has answered; the message has the cause for each
   */
  <T> T ask(long deadlineNs, Conversation<T> conversation) throws IOException {
    List<String> failures = new ArrayList<>();
    int start = first;
    for (int i = 0; i < servers.size(); i++) {
      int index = (start + i) % servers.size();
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
      if (leftMs <= 0) {
        break;
      }
      int shareMs = (int) Math.max(1, leftMs / (servers.size() - i));
      try {
        return ask(servers.get(index), shareMs, conversation);
      } catch (LDAPException e) {
        first = (index + 1) % servers.size();
        failures.add(servers.get(index) + ": " + describe(e));
      }
    }
    throw new IOException(failures.isEmpty() ? Directory.TOO_SLOW : String.join("; ", failures));
  }

  /** Tries each address of a server. Each but the last gets half of the time that is left. */
  private <T> T ask(Server server, int timeoutMs, Conversation<T> conversation)
      throws LDAPException {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    Deque<InetAddress> addresses = resolve(server);
    LDAPException cause = null;
    while (true) {
      InetAddress address = addresses.remove();
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
      try {
        T answer =
            ask(
                server,
                address,
                (int) Math.max(1, addresses.isEmpty() ? leftMs : leftMs / 2),
                conversation);
        failedAt.remove(address);
        return answer;
      } catch (LDAPException e) {
        if (failedAt.size() >= MAX_FAILED_ADDRESSES) {
          failedAt.clear();
        }
        failedAt.put(address, System.nanoTime());
        // One that cannot be reached says less about the cause than one that has answered.
        cause = cause == null || !isUnreachable(e) ? e : cause;
        if (addresses.isEmpty()) {
          throw cause;
        }
      }
    }
  }

  private static boolean isUnreachable(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof SocketException || isUnreachable(failure.getCause()));
  }

  /** Those that have failed come last. */
  private Deque<InetAddress> resolve(Server server) throws LDAPException {
    Map<InetAddress, Long> failures = new HashMap<>(failedAt);
    try {
      return Stream.of(resolver.resolve(server.host()))
          .sorted(Comparator.comparingLong(one -> failures.getOrDefault(one, Long.MIN_VALUE)))
          .collect(Collectors.toCollection(ArrayDeque::new));
    } catch (UnknownHostException e) {
      throw new LDAPException(ResultCode.CONNECT_ERROR, e);
    }
  }

  private <T> T ask(Server server, InetAddress address, int timeoutMs, Conversation<T> conversation)
      throws LDAPException {
    LDAPConnectionOptions options = new LDAPConnectionOptions();
    options.setUseSynchronousMode(true); // no further thread reads
    options.setConnectTimeoutMillis(timeoutMs);
    options.setResponseTimeoutMillis(timeoutMs);
    options.setMaxMessageSize(MAX_MESSAGE_BYTES);
    options.setFollowReferrals(false); // they would lead passwords to other servers
    try (LDAPConnection connection =
        new LDAPConnection(
            server.isLdaps() ? new NameChecking(sockets.current()) : null, options)) {
      connection.connect(server.host(), address, server.port(), timeoutMs);
      if (!server.isLdaps() && usesStartTls) {
        startTls(connection);
      }
      return conversation.run(connection);
    }
  }

  private void startTls(LDAPConnection connection) throws LDAPException {
    ResultCode result;
    try {
      result =
          connection
              .processExtendedOperation(
                  new StartTLSExtendedRequest(new NameChecking(sockets.current())))
              .getResultCode();
    } catch (LDAPException e) {
      if (e.getResultCode().isClientSideResultCode()) {
        throw e;
      }
      result = e.getResultCode();
    }
    if (!result.equals(ResultCode.SUCCESS)) {
      throw new LDAPException(result, "the server refused StartTLS: " + result.getName());
    }
  }

  /** The library's own messages are long, and have stack traces in them. */
  private static String describe(LDAPException failure) {
    String text = failure.getResultCode().getName();
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return "its certificate has expired, is for another host name, or is from an unknown"
            + " authority (ldap.ca)";
      } else if (cause instanceof UnknownHostException) {
        return "the host name is unknown";
      } else if (cause instanceof SocketTimeoutException) {
        return Directory.TOO_SLOW;
      } else if (cause instanceof SSLException) {
        text = "the handshake of TLS failed";
      }
    }
    if (failure.getResultCode().equals(ResultCode.TIMEOUT)) {
      return Directory.TOO_SLOW;
    }
    return failure.getResultCode().isClientSideResultCode()
        ? text
        : Objects.requireNonNullElse(failure.getMessage(), text);
  }

  /** Lets Java check the server's name. The library's check skips loopback addresses. */
  private static final class NameChecking extends SSLSocketFactory {

    private final SSLSocketFactory sockets;

    NameChecking(SSLSocketFactory sockets) {
      this.sockets = sockets;
    }

    private static Socket checking(Socket socket) {
      SSLParameters parameters = ((SSLSocket) socket).getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("LDAPS");
      ((SSLSocket) socket).setSSLParameters(parameters);
      return socket;
    }

    @Override
    public Socket createSocket() throws IOException {
      return checking(sockets.createSocket());
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean closes)
        throws IOException {
      return checking(sockets.createSocket(plain, host, port, closes));
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return checking(sockets.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress from, int fromPort)
        throws IOException {
      return checking(sockets.createSocket(host, port, from, fromPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return checking(sockets.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
        throws IOException {
      return checking(sockets.createSocket(host, port, from, fromPort));
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return sockets.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return sockets.getSupportedCipherSuites();
    }
  }
}
