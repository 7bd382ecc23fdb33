package io.quorate.chaos.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Nodes as processes of this machine. In a private subnet each node has a network namespace, all on
 * one bridge, which has a namespace too, so that no packet filter of the machine interferes.
 */
final class ProcessNodes implements Nodes {

  private static final String CREATE_BRIDGE =
      """
      id=%s subnet=%s
      ip netns add $id-switch
      ip -n $id-switch link add br0 type bridge
      ip -n $id-switch link set br0 up
      ip link add $id type veth peer name host netns $id-switch
      ip -n $id-switch link set host master br0 up
      ip addr add ${subnet}1/24 dev $id
      ip link set $id up
      """;

  private static final String CREATE_NAMESPACE =
      """
      id=%s node=%d address=%s
      ip netns add $id-$node
      ip -n $id-$node link set lo up
      ip link add eth0 netns $id-$node type veth peer name node$node netns $id-switch
      ip -n $id-switch link set node$node master br0 up
      ip -n $id-$node addr add $address/24 dev eth0
      ip -n $id-$node link set eth0 up
      """;

  /** What runs as a node. It gets the arguments {@code --data-dir DIRECTORY}. */
  interface Program {
    List<String> command(int node);

    default Map<String, String> environment(int node, Launch launch) {
      return launch.environment();
    }
  }

  private final String id;
  private final Subnet subnet;
  private final Program program;
  private final Map<Integer, NodeProcess> processes = new ConcurrentHashMap<>();

  ProcessNodes(ClusterDirectory directory, Subnet subnet, Program program) {
    this.id = directory.id();
    this.subnet = subnet;
    this.program = program;
    if (subnet.isPrivate()) {
      Command.of("sh", "-ec", CREATE_BRIDGE.formatted(id, subnet.prefix())).runSuccessfully();
    }
  }

  @Override
  public void add(int node, Launch launch) {
    if (subnet.isPrivate()) {
      Command.of("sh", "-ec", CREATE_NAMESPACE.formatted(id, node, subnet.host(node)))
          .runSuccessfully();
    }
    processes.put(
        node,
        new NodeProcess(
            "node " + node,
            () -> command(node, launch),
            program.environment(node, launch),
            launch.log()));
  }

  private List<String> command(int node, Launch launch) {
    List<String> command = new ArrayList<>();
    if (subnet.isPrivate()) {
      command.addAll(List.of("nsenter", "--net=" + namespace(node)));
    }
    command.addAll(program.command(node));
    command.addAll(List.of("--data-dir", launch.data().toString())); // see ClusterDirectory
    return command;
  }

  private NodeProcess process(int node) {
    return Objects.requireNonNull(processes.get(node), "not in this cluster: node " + node);
  }

  @Override
  public Path namespace(int node) {
    return Path.of("/run/netns", id + "-" + node);
  }

  @Override
  public void start(int node) {
    process(node).start();
  }

  @Override
  public void signal(Signal signal, List<Integer> nodes) {
    String running =
        nodes.stream()
            .filter(this::isRunning)
            .map(node -> "" + pid(node))
            .collect(Collectors.joining(" "));
    if (!running.isEmpty()) {
      // The shell's own command: the program is not on every machine. A node may end meanwhile.
      Command.of("sh", "-c", "kill -" + signal + " " + running).run();
    }
  }

  @Override
  public boolean isRunning(int node) {
    return process(node).isRunning();
  }

  @Override
  public OptionalInt exitCode(int node) {
    return process(node).exitCode();
  }

  @Override
  public long pid(int node) {
    return process(node).pid();
  }

  @Override
  public void close() {
    // The processes and namespaces carry the name of the cluster's directory.
  }
}
