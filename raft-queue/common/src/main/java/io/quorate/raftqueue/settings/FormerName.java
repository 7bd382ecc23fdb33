package io.quorate.raftqueue.settings;

import java.util.List;

/**
 * A name that an earlier release used and that keeps working. {@link #ALL} is the one table of such
 * names; each interface reads its own kind.
 */
public record FormerName(Kind kind, String former, String current) {

  /** Where a name is used. */
  public enum Kind {
    /** In a configuration file, as an environment variable, and as a flag. */
    SETTING,
    /** As Prometheus shows it. */
    METRIC,
    /** A label of a metric: {@code metric{label}}. */
    LABEL,
    /** A Raft group on the command line, and as the value of the label {@code shard}. */
    GROUP,
    /** A field of {@code GetStatusResponse}, in gRPC and in the JSON of the command line. */
    STATUS_FIELD
  }

  public static final List<FormerName> ALL =
      List.of(
          setting("definitions.propagation-timeout", "catalog.propagation-timeout"),
          setting("link.silence", "link.timeout"),
          setting("link.stall-timeout", "link.write-timeout"),
          setting("shard.burst", "shard.event-loop-burst"),
          setting("shard.crowd", "shard.batch-threshold"),
          setting("shard.detach-grace", "shard.reconnect-grace"),
          setting("shard.handover-timeout", "shard.consumer-handover-timeout"),
          setting("shard.horizon", "shard.delivery-watermark-min-step"),
          setting("shard.horizon-most", "shard.delivery-watermark-max-step"),
          setting("shard.inbox", "shard.event-loop-queue"),
          setting("shard.linger-max-us", "shard.batch-delay-max-us"),
          setting("shard.settle-delay-us", "shard.ack-delay-us"),
          setting("store.disk-free-limit", "disk.free-limit"),
          setting("store.in-flight-bytes", "publish.in-flight-bytes"),
          setting("store.page-check-rate", "paging.scrub-rate"),
          setting("store.page-out-bytes", "memory.page-out-bytes"),
          setting("store.page-reading-bytes", "paging.reading-bytes"),
          setting("store.page-writing-bytes", "paging.writing-bytes"),
          setting("store.read-ahead-bytes", "paging.read-ahead-bytes"),
          setting("store.request-timeout", "request.timeout"),
          setting("store.resident-bytes", "memory.alarm-bytes"),
          metric(
              "quorate_amqp_publishers_held_back_total", "quorate_amqp_publishers_blocked_total"),
          metric("quorate_store_alarm", "quorate_alarm"),
          metric("quorate_store_checked_bytes_total", "quorate_paging_scrubbed_bytes_total"),
          metric("quorate_store_damaged_pages", "quorate_paging_damaged_pages"),
          metric("quorate_store_damages_total", "quorate_paging_damages_total"),
          metric("quorate_store_disk_free_bytes", "quorate_disk_free_bytes"),
          metric("quorate_store_inflight_bytes", "quorate_publish_inflight_bytes"),
          metric("quorate_store_page_files", "quorate_paging_files"),
          metric("quorate_store_paged_bytes", "quorate_paging_bytes"),
          metric("quorate_store_paged_messages", "quorate_paging_messages"),
          metric("quorate_store_resident_bytes", "quorate_memory_resident_bytes"),
          new FormerName(Kind.LABEL, "peer", "quorate_node_reachable{node}"),
          new FormerName(Kind.GROUP, "metadata", "catalog"),
          new FormerName(Kind.STATUS_FIELD, "metadata_leader", "catalog_leader"));

  private static FormerName setting(String former, String current) {
    return new FormerName(Kind.SETTING, former, current);
  }

  private static FormerName metric(String former, String current) {
    return new FormerName(Kind.METRIC, former, current);
  }

  /** Returns the rows of one kind. */
  public static List<FormerName> of(Kind kind) {
    return ALL.stream().filter(row -> row.kind == kind).toList();
  }

  /** Returns the former names of something; none if it was never renamed. */
  public static List<String> formerNames(Kind kind, String current) {
    return ALL.stream()
        .filter(row -> row.kind == kind && row.current.equals(current))
        .map(FormerName::former)
        .toList();
  }

  /** Returns the current name for a former one, and any other name as it is. */
  public static String currentName(Kind kind, String name) {
    return ALL.stream()
        .filter(row -> row.kind == kind && row.former.equals(name))
        .map(FormerName::current)
        .findFirst()
        .orElse(name);
  }
}
