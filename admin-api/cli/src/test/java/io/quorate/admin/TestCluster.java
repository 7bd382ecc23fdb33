package io.quorate.admin;

import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.admin.definitions.AcceptingBridges;
import io.quorate.admin.grpc.AdminServer;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An {@link InMemoryCluster} with an admin server per node on loopback, and the command line. */
final class TestCluster implements AutoCloseable {

  /** The exit code and the output of a command. */
  record Result(int code, String out, String err) {}

  static final SettingValues ANY_PORT = SettingValues.DEFAULTS.with(AdminSettings.PORT, 0);

  /** The node module tests messages. */
  static final Messages NO_MESSAGES =
      (Messages)
          Proxy.newProxyInstance(
              Messages.class.getClassLoader(),
              new Class<?>[] {Messages.class},
              (proxy, method, args) -> {
                throw new UnsupportedOperationException();
              });

  final InMemoryCluster state = new InMemoryCluster();
  final List<AdminServer> servers = new ArrayList<>();
  private final List<Services> services = new ArrayList<>();
  final Path key = Files.createTempFile("operator", ".key");

  TestCluster() throws IOException {
    Files.writeString(key, "secret");
    for (int node : InMemoryCluster.NODES) {
      servers.add(start(ANY_PORT, node));
    }
  }

  AdminServer start(SettingValues settings, int node) throws IOException {
    return AdminServer.start("127.0.0.1", null, services(settings, node));
  }

  private Services services(SettingValues settings, int node) throws IOException {
    Services created =
        Services.create(
            settings,
            state.store(node),
            state.status(node),
            NO_MESSAGES,
            AcceptingBridges.INSTANCE,
            OperatorKey.read(key),
            () -> true);
    services.add(created);
    return created;
  }

  /** All endpoints, node 1 first. */
  String endpoints() {
    return servers.stream()
        .map(server -> "127.0.0.1:" + server.port())
        .collect(Collectors.joining(","));
  }

  /** Runs the command against this cluster. */
  Result quorate(String... args) {
    return run(Map.of(Quorate.ENVIRONMENT_VARIABLE, endpoints()), args);
  }

  /** Runs the command against one node. */
  Result quorateAt(int node, String... args) {
    return run(
        Map.of(),
        Stream.concat(
                Stream.of("--endpoint", "127.0.0.1:" + servers.get(node - 1).port()),
                Stream.of(args))
            .toArray(String[]::new));
  }

  static Result run(Map<String, String> environment, String... args) {
    return run(Terminal.NONE, environment, args);
  }

  static Result run(Terminal terminal, Map<String, String> environment, String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code = Quorate.run(args, new PrintWriter(out), new PrintWriter(err), environment, terminal);
    return new Result(code, out.toString(), err.toString());
  }

  @Override
  public void close() {
    servers.forEach(AdminServer::close);
    services.forEach(Services::close);
    key.toFile().delete();
  }
}
