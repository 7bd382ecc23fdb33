package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.cli.Quorate;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;

/** Runs the command line against a node. Blanks separate the arguments. */
record CommandCalls(NodeAssembly node) {

  /** Of the user that {@code --user} names. */
  static final String PASSWORD = "secret";

  /** Returns the output, with its runs of blanks as one. */
  String succeed(String command) {
    return run(node.adminPort(), command, true);
  }

  String fail(String command) {
    return run(node.adminPort(), command, false);
  }

  static String run(int adminPort, String command, boolean succeeds) {
    StringWriter out = new StringWriter();
    int code =
        Quorate.run(
            (command + " --timeout 60s").split(" "),
            new PrintWriter(out),
            new PrintWriter(out),
            Map.of(
                Quorate.ENVIRONMENT_VARIABLE,
                "127.0.0.1:" + adminPort,
                "QUORATE_PASSWORD",
                PASSWORD));
    assertThat(code == 0).as("%s: %s", command, out).isEqualTo(succeeds);
    return out.toString().replaceAll(" +", " ");
  }
}
