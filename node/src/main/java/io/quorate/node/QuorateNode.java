package io.quorate.node;

import io.quorate.node.config.Configuration;
import io.quorate.node.config.ConfigurationException;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.config.Reference;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.NodeLogging;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.cluster.ClusterMember;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The main class of a node. Has no logger, since the configuration sets up the log. */
public final class QuorateNode {

  private QuorateNode() {}

  public static void main(String[] arguments) {
    Configuration configuration = null;
    ExitCode code = ExitCode.STOPPED;
    try {
      configuration = configure(arguments, System.getenv(), System.out);
      if (configuration == null && System.out.checkError()) {
        code = ExitCode.FAILED;
        System.err.println("quorate-node: the output could not be written");
      }
    } catch (ConfigurationException e) {
      code = ExitCode.CONFIGURATION;
      e.problems().forEach(problem -> System.err.println("quorate-node: " + problem));
      System.err.println(
          "quorate-node --help-config lists all settings, and the upgrade notes list the removed ones.");
    }
    if (configuration != null) {
      try {
        NodeLogging.setFormat(configuration.get(NodeSettings.LOG_FORMAT));
        NodeLogging.configure(
            configuration.get(NodeSettings.LOG_LEVEL),
            configuration.get(NodeSettings.LOG_FILE),
            configuration.get(NodeSettings.AUDIT_FILE));
        code = new NodeProcess(configuration).run();
      } catch (StartException e) {
        code = e.exitCode();
        System.err.println("quorate-node: " + e.getMessage());
      }
    }
    System.exit(code.number());
  }

  /**
   * Reads the configuration, or prints the requested information.
   *
   * @return null if no node is to be started
   */
  static @Nullable Configuration configure(
      String[] arguments, Map<String, String> environment, PrintStream out)
      throws ConfigurationException {
    CommandLineOptions options = CommandLineOptions.parse(arguments);
    if (options.help) {
      out.print(options.usage());
      return null;
    }
    if (options.version) {
      out.println("quorate-node " + Release.THIS.version());
      return null;
    }
    if (options.helpConfig) {
      out.print(Reference.text());
      return null;
    }
    Configuration configuration = options.configuration(environment);
    if (options.checkConfig) {
      configuration.describe().forEach(out::println);
      configuration.warnings().forEach(warning -> out.println("warning: " + warning));
      SecretFiles.warnings(configuration).forEach(warning -> out.println("warning: " + warning));
      String advice = findUpgradeAdvice(configuration.get(NodeSettings.DATA_DIR));
      if (advice != null) {
        out.println("warning: " + advice);
      }
      requireUsableKeys(configuration);
      return null;
    }
    return configuration;
  }

  private static void requireUsableKeys(Configuration configuration) throws ConfigurationException {
    try {
      NodeKeys.open(configuration);
    } catch (StartException e) {
      throw new ConfigurationException(List.of(String.valueOf(e.getMessage())));
    }
  }

  private static @Nullable String findUpgradeAdvice(Path dataDir) {
    try {
      return ClusterMember.findUpgradeAdvice(dataDir.resolve(DataContents.CLUSTER));
    } catch (ReleaseException e) {
      return e.getMessage();
    } catch (IOException e) {
      return "the feature level in %s is not checked: %s".formatted(dataDir, e);
    }
  }
}
