package io.quorate.chaos.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster is to be.
 *
 * @param name stands in the name of its directory; letters, digits and dashes
 * @param nodes how many, 1 to 9
 * @param settings of every node, see {@link NodeSettings}
 * @param javaOptions of each node's JVM
 * @param capabilities what will be done to it, beyond killing nodes and changing their files
 * @param provider what its nodes run in
 * @param earlierRelease the archive that node 1 runs instead of the distribution under test; null
 *     for none
 */
public record ClusterOptions(
    String name,
    int nodes,
    Map<String, String> settings,
    String javaOptions,
    Set<Capability> capabilities,
    Provider provider,
    @Nullable Path earlierRelease) {

  /** Most nodes live for a minute: the second JIT compiler would take more time than it saves. */
  private static final String SHORT_LIVED = "-XX:TieredStopAtLevel=1";

  /** Three nodes. */
  public static ClusterOptions named(String name) {
    String given = System.getenv("QUORATE_JAVA_OPTS");
    return new ClusterOptions(
        name, 3, Map.of(), given == null ? SHORT_LIVED : given, Set.of(), Provider.PROCESSES, null);
  }

  public ClusterOptions withNodes(int count) {
    return new ClusterOptions(
        name, count, settings, javaOptions, capabilities, provider, earlierRelease);
  }

  public ClusterOptions with(String setting, String value) {
    return with(Map.of(setting, value));
  }

  public ClusterOptions with(Map<String, String> more) {
    Map<String, String> all = new TreeMap<>(settings);
    all.putAll(more);
    return new ClusterOptions(
        name, nodes, Map.copyOf(all), javaOptions, capabilities, provider, earlierRelease);
  }

  /** With these options of the JVM instead of others. */
  public ClusterOptions withJavaOptions(String options) {
    return new ClusterOptions(
        name, nodes, settings, options, capabilities, provider, earlierRelease);
  }

  /**
   * With a defect of {@code chaos-tests/mutants} in each node.
   *
   * @throws IllegalArgumentException if that module is not built
   */
  public ClusterOptions withMutant(String mutant) {
    Path agent = Repository.module().resolve("mutants/target/mutants.jar");
    if (!Files.exists(agent)) {
      throw new IllegalArgumentException(
          agent + " is missing: run mvn -pl chaos-tests/mutants -am package");
    }
    return withJavaOptions(javaOptions + " -javaagent:" + agent + "=" + mutant);
  }

  public ClusterOptions withCapabilities(Set<Capability> wanted) {
    return new ClusterOptions(
        name, nodes, settings, javaOptions, Set.copyOf(wanted), provider, earlierRelease);
  }

  public ClusterOptions withProvider(Provider other) {
    return new ClusterOptions(
        name, nodes, settings, javaOptions, capabilities, other, earlierRelease);
  }

  public ClusterOptions withEarlierRelease(@Nullable Path archive) {
    return new ClusterOptions(name, nodes, settings, javaOptions, capabilities, provider, archive);
  }
}
