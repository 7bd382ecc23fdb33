package io.quorate.admin.cli.client;

import io.quorate.admin.Credentials;
import io.quorate.admin.OperatorKey;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Terminal;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** The options that say which nodes the command line asks, and as whom. */
public final class Connector {

  public static final String ENDPOINTS_VARIABLE = "QUORATE_ADMIN";

  static final String DEFAULT_ENDPOINTS = "127.0.0.1:7671,127.0.0.1:7672,127.0.0.1:7673";

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init")
  private CommandSpec spec;

  @Option(
      names = "--endpoint",
      paramLabel = "HOST:PORT[,...]",
      scope = ScopeType.INHERIT,
      description = {
        "Admin addresses of nodes. If a node does not reply, the next one is tried.",
        "Default: the environment variable QUORATE_ADMIN, or " + DEFAULT_ENDPOINTS + "."
      })
  private @Nullable String endpoint;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = {
        "User to log in as; the password is read from QUORATE_PASSWORD, or asked for.",
        "Default: the environment variable QUORATE_USER, or guest with its usual password."
      })
  private @Nullable String user;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = {
        "Log in with the operator.key in the data directory of a node, on its machine. Needs no"
            + " user.",
        "Default: the environment variable QUORATE_KEY."
      })
  private @Nullable Path key;

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = {
        "Use TLS, and check the certificates of nodes with those in this file; system: with those"
            + " of the machine.",
        "Default: the environment variable QUORATE_CA, or no TLS."
      })
  private @Nullable String authority;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = {
        "Log in with a certificate, as the user that it names. The file has the private key too.",
        "Default: the environment variable QUORATE_CERTIFICATE."
      })
  private @Nullable String certificate;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "10s",
      converter = Durations.class,
      scope = ScopeType.INHERIT,
      description =
          "Maximum time for all endpoints together, such as 500ms, 10s or 1m (default:"
              + " ${DEFAULT-VALUE}).")
  private Duration timeout = Duration.ofSeconds(10);

  private final Map<String, String> environment;
  private final Terminal terminal;
  private final Gaps gaps = new Gaps();

  /** Those that were asked for; {@code --watch} must not ask again. */
  private @Nullable Credentials known;

  public Connector(Map<String, String> environment, Terminal terminal) {
    this.environment = environment;
    this.terminal = terminal;
  }

  /** A client for the endpoints of the command line or the environment. */
  public AdminClient connect() {
    Startup.awaitTransport();
    String fromEnvironment = environment.getOrDefault(ENDPOINTS_VARIABLE, "");
    String source = endpoint != null ? "--endpoint" : ENDPOINTS_VARIABLE;
    boolean isDefault = endpoint == null && fromEnvironment.isBlank();
    String text = endpoint != null ? endpoint : isDefault ? DEFAULT_ENDPOINTS : fromEnvironment;
    List<Endpoint> endpoints;
    try {
      endpoints = Endpoint.parseList(text);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), source + ": " + e.getMessage());
    }
    try {
      Credentials credentials = known == null ? credentials() : known;
      known = credentials;
      return new AdminClient(
          endpoints,
          credentials,
          encryption(endpoints.size())::of,
          isDefault ? checkOfListeners() : named -> null,
          timeout,
          gaps);
    } catch (TypeConversionException e) {
      throw new ParameterException(
          spec.commandLine(), "cannot use a key or a certificate: " + e.getMessage());
    }
  }

  /** With an authority the node proves itself, except to the operator, who accepts any name. */
  private Function<Endpoint, @Nullable String> checkOfListeners() {
    if (isOperator()) {
      return LocalListeners.ofThisMachine(keyFile(), true)::findObstacle;
    }
    return authority().isEmpty()
        ? LocalListeners.ofThisMachine(null, !userName().isEmpty())::findObstacle
        : proven -> null;
  }

  /** What the replies to all its clients lack. */
  public Gaps gaps() {
    return gaps;
  }

  private Encryption encryption(int endpoints) {
    String file = authority();
    if (file.isEmpty() && !certificate().isEmpty()) {
      throw new ParameterException(spec.commandLine(), "--certificate: expected --ca too");
    }
    try {
      return new Encryption(file, certificate(), isOperator(), timeout.dividedBy(endpoints));
    } catch (IOException e) {
      throw new ParameterException(
          spec.commandLine(), "cannot use the certificates: " + e.getMessage());
    }
  }

  private boolean isOperator() {
    return user == null && (key != null || !environment.getOrDefault("QUORATE_KEY", "").isEmpty());
  }

  private Path keyFile() {
    return key == null ? LocalPaths.of(environment.getOrDefault("QUORATE_KEY", "")) : key;
  }

  private String userName() {
    return user == null ? environment.getOrDefault("QUORATE_USER", "") : user;
  }

  private String authority() {
    return authority == null ? environment.getOrDefault("QUORATE_CA", "") : authority;
  }

  private String certificate() {
    return certificate == null ? environment.getOrDefault("QUORATE_CERTIFICATE", "") : certificate;
  }

  private static String keyProblem(IOException failure) {
    if (failure instanceof NoSuchFileException) {
      return "the file does not exist; a node writes it into its data directory when it starts,"
          + " so check the path and wait until the node's log says \"is ready\"";
    }
    if (failure instanceof AccessDeniedException) {
      return "permission denied; run the command as root or as the user that runs the node";
    }
    return String.valueOf(failure.getMessage());
  }

  private Credentials credentials() {
    if (isOperator()) {
      Path file = keyFile();
      try {
        return Credentials.of(OperatorKey.read(file));
      } catch (IOException e) {
        throw new ParameterException(
            spec.commandLine(), "cannot read the operator key " + file + ": " + keyProblem(e));
      }
    }
    String name = userName();
    if (name.isEmpty()) {
      return certificate().isEmpty() ? Credentials.of("guest", "guest") : Credentials.NONE;
    }
    String password = environment.get("QUORATE_PASSWORD");
    return Credentials.of(name, password == null ? ask("Password of " + name + ": ") : password);
  }

  /** Reads a password from the terminal, without an echo. */
  public String ask(String question) {
    String answer = terminal.ask(question, true);
    if (answer == null) {
      throw new ParameterException(
          spec.commandLine(), "no password: expected QUORATE_PASSWORD, or a terminal to ask");
    }
    return answer;
  }
}
