package io.quorate.admin.cli.queue;

import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ListTenantsResponse;
import io.quorate.admin.v1.Tenant;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The tenants of a queue for a terminal. */
final class TenantText {

  private TenantText() {}

  static void print(ListTenantsResponse reply, PrintWriter out) {
    if (!reply.getHasKey()) {
      out.println("the queue has no tenants, because no tenant-key applies to it");
    } else if (reply.getCount() == 0) {
      out.println("no tenant has ready or unacknowledged messages");
    } else {
      new Table<>(reply.getTenantsList())
          .left("TENANT", TenantText::name)
          .right("READY", Tenant::getReady)
          .right("UNACKED", Tenant::getUnacked)
          .right("OLDEST", one -> Durations.text(Duration.ofMillis(one.getOldestMs())))
          .left("HELD BY", TenantText::caps)
          .print(out);
      long others = reply.getCount() - reply.getTenantsCount();
      if (others > 0) {
        out.println("and " + Words.count(others, "more tenant"));
      }
      if (others == 0 && reply.getTenantsList().stream().allMatch(Tenant::getWithoutKey)) {
        out.println(
            "none of these messages has the tenant-key, so they share one turn and one cap");
        out.println(
            "they came before the key, or lack its header; names of headers are case-sensitive");
      }
    }
  }

  private static String name(Tenant tenant) {
    if (tenant.hasName()) {
      return tenant.getName().isEmpty() ? "(empty name)" : tenant.getName();
    }
    return tenant.getWithoutKey() ? "(without key)" : "(name unknown)";
  }

  private static String caps(Tenant tenant) {
    return Stream.of(tenant.getHeldBy(), tenant.getFull() ? "tenant-max-length" : "")
        .filter(cap -> !cap.isEmpty())
        .collect(Collectors.joining(", "));
  }
}
