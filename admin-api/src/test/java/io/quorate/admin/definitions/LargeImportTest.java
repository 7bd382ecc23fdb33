package io.quorate.admin.definitions;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.StringReader;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Ten times the definitions cost at most fifteen times the work. The measure is the memory that the
 * import allocates, which does not depend on the speed of the machine.
 */
class LargeImportTest {

  private CatalogBroker cluster;
  private ImportReport report;
  private final List<Definitions.Progress> progress = new ArrayList<>();

  @Test
  void policiesOfOneVirtualHostWithTheirQueuesAndExchanges() {
    assertNearlyLinear(
        1_000,
        count ->
            String.join(
                ",",
                section(
                    "policies",
                    count,
                    "'vhost': '/', 'name': 'app#', 'pattern': '^app#-',"
                        + " 'definition': {'max-length': 1000, 'alternate-exchange': 'rest'}"),
                section("queues", count, "'vhost': '/', 'name': 'app#-jobs'"),
                section("exchanges", count, "'vhost': '/', 'name': 'app#-in', 'type': 'direct'")));

    assertThat(report.warnings()).isEmpty();
    assertThat(cluster.catalog.policy(cluster.catalog.queue("/", "app9999-jobs"), false).name())
        .isEqualTo("app9999");
    assertThat(progress)
        .startsWith(new Definitions.Progress(0, 30_000), new Definitions.Progress(1, 30_000))
        .endsWith(new Definitions.Progress(30_000, 30_000));
  }

  @Test
  void policiesWhosePatternsHaveNoPrefix() {
    assertNearlyLinear(
        1_000,
        count ->
            section(
                    "policies",
                    count,
                    "'vhost': '/', 'name': 'app#', 'pattern': '-app#$',"
                        + " 'definition': {'alternate-exchange': 'rest'}")
                + ","
                + section("queues", count, "'vhost': '/', 'name': 'jobs-app#'"));

    assertThat(report.warnings())
        .singleElement()
        .asString()
        .contains("queues and exchanges were not checked for policies of the same priority");
  }

  @Test
  void virtualHostsWithAPolicyAQueueAndOneUserForAll() {
    assertNearlyLinear(
        500,
        count ->
            String.join(
                ",",
                section("vhosts", count, "'name': 'v#'"),
                "'users': [{'name': 'admin', 'password_hash': '', 'tags': []}]",
                section(
                    "permissions",
                    count,
                    "'user': 'admin', 'vhost': 'v#', 'configure': '.*', 'write': '.*', 'read': '.*'"),
                section(
                    "topic_permissions",
                    count,
                    "'user': 'admin', 'vhost': 'v#', 'exchange': 'e', 'write': 'a', 'read': 'b'"),
                section(
                    "policies",
                    count,
                    "'vhost': 'v#', 'name': 'p', 'pattern': '.*', 'definition': {'max-length': 1}"),
                section("queues", count, "'vhost': 'v#', 'name': 'jobs'")));

    assertThat(cluster.catalog.user("admin").permissions()).hasSize(5_000);
    assertThat(cluster.catalog.user("admin").topics("v4999")).containsOnlyKeys("e");
  }

  private void assertNearlyLinear(int few, IntFunction<String> sections) {
    allocatedBy(sections.apply(10)); // classes are loaded only once
    long small = allocatedBy(sections.apply(few));
    long large = allocatedBy(sections.apply(10 * few));

    assertThat(large).isLessThan(15 * small);
  }

  /** The whole import runs on this thread. */
  private long allocatedBy(String sections) {
    cluster = new CatalogBroker();
    progress.clear();
    StringReader file = new StringReader("{" + sections.replace('\'', '"') + "}");
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    report =
        new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run)
            .importFrom(file, new Definitions.Options(null, false, false), progress::add)
            .join();
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(report.refused()).isEmpty();
    assertThat(report.isApplied()).isTrue();
    return allocated;
  }

  /**
   * @param item has # for its number
   */
  static String section(String name, int count, String item) {
    return IntStream.range(0, count)
        .mapToObj(number -> "{" + item.replace("#", String.valueOf(number)) + "}")
        .collect(Collectors.joining(",", "'" + name + "': [", "]"));
  }
}
