package io.quorate.admin.service.trash;

import io.quorate.admin.service.Operation;
import io.quorate.raftqueue.api.access.AuditLog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.TrashEntry;

/**
 * Writes the audit lines that name the queue of a restore or a drop. The lines of the calls cannot,
 * because their requests have only ids.
 */
record TrashAudit(UserDefinition user) {

  void restoreBegun(Operation operation, QueueDefinition saved, QueueDefinition target) {
    AuditLog.write(
        "restore",
        operation.action(),
        "done",
        user.name(),
        "",
        "begun: messages of queue '%s' in vhost '%s' into queue '%s'"
            .formatted(saved.name(), saved.vhost(), target.name()));
  }

  void restored(DefinitionEntry entry) {
    AuditLog.write(
        "restore",
        Operation.RESTORE_TRASH_ENTRY.action(),
        "done",
        user.name(),
        "",
        "restored: " + describe(entry));
  }

  private static String describe(DefinitionEntry entry) {
    return "the definition of %s '%s'".formatted(entry.kind().label(), entry.name())
        + (entry.kind() == DefinitionEntry.Kind.VHOST ? "" : " in vhost '" + entry.vhost() + "'");
  }

  void dropped(DefinitionEntry entry) {
    writeDrop(describe(entry));
  }

  void dropped(TrashEntry entry) {
    writeDrop(
        "%d messages of queue '%s' in vhost '%s'"
            .formatted(entry.remaining(), entry.name(), entry.vhost()));
  }

  private void writeDrop(String what) {
    AuditLog.write(
        AuditLog.Topic.REMOVALS,
        "drop",
        Operation.DROP_TRASH_ENTRIES.action(),
        "done",
        user.name(),
        "",
        "dropped from the trash: " + what);
  }
}
