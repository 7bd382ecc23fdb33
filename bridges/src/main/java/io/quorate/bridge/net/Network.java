package io.quorate.bridge.net;

import io.quorate.raftqueue.system.FileHandles;
import io.quorate.raftqueue.system.TextFile;
import io.quorate.raftqueue.tls.ClientTls;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * What every outgoing connection of a bridge needs: an allowed address, keys and a password. The
 * methods with a URI block. Thread-safe.
 */
public final class Network implements AutoCloseable {

  private static final int MAX_FAILED_URIS = 1_000;

  /** The latest failure comes last. */
  private final List<BridgeUri> failed = new ArrayList<>();

  private final Supplier<List<AllowList.Entry>> allowedNow;
  private final String files;
  private final HttpSockets webhookSockets =
      new HttpSockets(FileHandles.forWebhooks(FileHandles.limitOfProcess()));
  private @Nullable Vertx vertx;

  public Network(Supplier<List<AllowList.Entry>> allowedNow, String files) {
    this.allowedNow = allowedNow;
    this.files = files;
  }

  /** One that has not failed, at random, or else the one that failed first. Does not block. */
  public synchronized BridgeUri choose(List<BridgeUri> uris) {
    List<BridgeUri> shuffled = new ArrayList<>(uris);
    Collections.shuffle(shuffled);
    return Collections.min(shuffled, Comparator.comparingInt(failed::indexOf));
  }

  /** Does not block. */
  public synchronized void onFailed(BridgeUri uri) {
    failed.remove(uri);
    failed.add(uri);
    if (failed.size() > MAX_FAILED_URIS) {
      failed.remove(0);
    }
  }

  public HttpSockets webhookSockets() {
    return webhookSockets;
  }

  /**
   * An allowed address of the host, at random. The caller connects to this very address: a second
   * look-up could give another one.
   */
  public InetSocketAddress resolve(BridgeUri uri) throws IOException {
    String host = uri.host();
    int port = uri.portOrDefault();
    String place = (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    AllowList allowed = new AllowList(allowedNow.get());
    List<InetAddress> addresses = allowed.mayAllow(host, port) ? lookUp(host) : List.of();
    List<InetAddress> usable = new ArrayList<>(addresses);
    usable.removeIf(address -> !allowed.allows(host, address, port));
    if (usable.isEmpty()) {
      throw new IOException(
          "%s is not allowed: add it to the setting bridge.allow of each node. A loopback or private address needs an entry with its network, such as 10.0.0.0/8:%d"
              .formatted(place, port));
    }
    // Of one family: a host without IPv6 would fail every second attempt.
    Class<?> preferred = usable.get(0).getClass();
    usable.removeIf(address -> !preferred.isInstance(address));
    InetAddress chosen = usable.get(ThreadLocalRandom.current().nextInt(usable.size()));
    // With its name, so that no library asks the DNS for it.
    return new InetSocketAddress(InetAddress.getByAddress(host, chosen.getAddress()), port);
  }

  private static List<InetAddress> lookUp(String host) throws IOException {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      throw new IOException("cannot find the address of " + host, e);
    }
  }

  /** Trusts {@code cacertfile}, or else Java's authorities. The caller verifies the name. */
  public SSLContext tls(BridgeUri uri) throws IOException {
    Map<String, String> options = options(uri);
    Path authorities = file(options, "cacertfile");
    Path certificate = file(options, "certfile");
    Path key = file(options, "keyfile");
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          certificate == null
              ? null
              : new KeyManager[] {
                ClientTls.keyManager(
                    certificate,
                    key == null ? certificate : key,
                    options.getOrDefault("password", ""))
              },
          authorities == null ? null : new TrustManager[] {ClientTls.trust(authorities)},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot set up TLS: " + e.getMessage(), e);
    }
  }

  /** Verifies the certificate and the name. */
  public SSLEngine tlsEngine(BridgeUri uri) throws IOException {
    String name = uri.options().getOrDefault("server_name_indication", "disable");
    SSLEngine engine =
        tls(uri).createSSLEngine(name.equals("disable") ? uri.host() : name, uri.portOrDefault());
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return engine;
  }

  /** That of {@code password_file}, or else of the URI; null without any. */
  public @Nullable String password(BridgeUri uri) throws IOException {
    Path file = file(options(uri), "password_file");
    return file == null ? uri.password() : read(file);
  }

  private static Map<String, String> options(BridgeUri uri) throws IOException {
    try {
      return uri.options();
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid query: " + e.getMessage(), e);
    }
  }

  /** The text of a file, without the line break at its end. */
  public static String read(Path file) throws IOException {
    try {
      return TextFile.read(file).replaceFirst("[\r\n]+\\z", "");
    } catch (IOException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  private @Nullable Path file(Map<String, String> options, String key) throws IOException {
    String name = options.get(key);
    return name == null ? null : file(key, name);
  }

  /** A file in {@code bridge.files}. Links in it are followed: the operator has made them. */
  public Path file(String key, String name) throws IOException {
    if (files.isEmpty()) {
      throw new IOException(key + " needs the setting bridge.files, the directory of such files");
    }
    try {
      Path directory = Path.of(files).toAbsolutePath().normalize();
      Path file = directory.resolve(name).normalize();
      if (!file.startsWith(directory)) {
        throw new IOException(key + ": expected a file in the directory bridge.files");
      }
      return file;
    } catch (InvalidPathException e) {
      throw new IOException(key + ": expected the name of a file", e);
    }
  }

  /** For HTTP clients; made at the first call. */
  public synchronized Vertx vertx() {
    if (vertx == null) {
      vertx =
          Vertx.vertx(
              new VertxOptions()
                  .setEventLoopPoolSize(1)
                  .setWorkerPoolSize(2)
                  .setInternalBlockingPoolSize(1)
                  .setMaxEventLoopExecuteTime(Long.MAX_VALUE)
                  .setMaxWorkerExecuteTime(Long.MAX_VALUE)
                  .setFileSystemOptions(
                      new FileSystemOptions()
                          .setFileCachingEnabled(false)
                          .setClassPathResolvingEnabled(false)));
    }
    return vertx;
  }

  @Override
  public synchronized void close() {
    if (vertx != null) {
      vertx.close();
    }
  }
}
