package io.quorate.node;

import io.quorate.admin.http.HttpSettings;
import io.quorate.admin.service.LocalNode;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells scripts beside a node where it listens, whichever source has set that. A line is "PROTOCOL
 * HOST PORT" with RabbitMQ's names of protocols, or "key PATH" for the operator key. The setting
 * {@code ports.file} names one such file. Another is in the data directory, and also has lines
 * "NAME=VALUE" for rabbitmqctl.
 */
final class PortsFile {

  /** The name of the file in the data directory. */
  static final String NAME = "node.ports";

  private static final Logger LOG = LoggerFactory.getLogger(PortsFile.class);

  private PortsFile() {}

  /** The file of an earlier start would say that this node is ready. */
  static void delete(Configuration settings) throws StartException {
    Path data = settings.get(NodeSettings.DATA_DIR);
    try {
      Files.deleteIfExists(data.resolve(NAME));
    } catch (IOException e) {
      warn(data, e);
    }
    String file = settings.get(NodeSettings.PORTS_FILE);
    try {
      if (!file.isEmpty()) {
        Files.deleteIfExists(Path.of(file));
      }
    } catch (IOException e) {
      throw unwritable(file, e);
    }
  }

  static void write(Configuration settings, LocalNode node, IntSupplier adminPort, Path data)
      throws StartException {
    String file = settings.get(NodeSettings.PORTS_FILE);
    if (file.isEmpty()
        && node.listeners().stream().noneMatch(one -> one.protocol().matches("https?"))) {
      return; // an embedded broker opens its admin ports on demand
    }
    boolean hasTlsMetrics =
        settings.get(NodeSettings.HTTP_TLS).equals("true")
            && !settings.get(NodeSettings.TLS_CERTIFICATE).isEmpty();
    StringBuilder text = new StringBuilder();
    for (LocalNode.Listener listener : node.listeners()) {
      String protocol = listener.protocol();
      text.append(
          hasTlsMetrics ? protocol.replace("http/prometheus", "https/prometheus") : protocol);
      text.append(" " + listener.host() + " " + listener.port() + "\n");
    }
    text.append(
        "admin " + settings.get(NodeSettings.BIND_HOST) + " " + adminPort.getAsInt() + "\n");
    text.append("key " + data.resolve(NodeAssembly.OPERATOR_KEY) + "\n");
    try {
      DurableFiles.write(data.resolve(NAME), text + details(settings));
    } catch (IOException e) {
      warn(data, e);
    }
    try {
      if (!file.isEmpty()) {
        DurableFiles.write(Path.of(file), text.toString());
      }
    } catch (IOException e) {
      throw unwritable(file, e);
    }
  }

  private static String details(Configuration settings) {
    String rabbitMq = settings.get(NodeSettings.RABBITMQ_DIR);
    return "version=%s\nprefix=%s\nrabbitmq=%s\n"
        .formatted(
            Release.RABBITMQ_VERSION,
            HttpSettings.pathPrefix(settings.settings()),
            rabbitMq.isEmpty() ? "" : Path.of(rabbitMq).toAbsolutePath());
  }

  /** A node with a full disk must start, so that consumers can empty it. */
  private static void warn(Path data, IOException cause) {
    LOG.warn(
        "rabbitmqctl may not find this node: {} cannot be written: {}",
        data.resolve(NAME),
        TextFile.reason(cause));
  }

  private static StartException unwritable(String file, IOException cause) {
    return new StartException(
        ExitCode.CONFIGURATION,
        "ports.file %s cannot be written: %s".formatted(file, TextFile.reason(cause)));
  }
}
