package io.quorate.admin.cli.backup;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.RecordBackupRequest;

/** Tells the cluster of a backup, because only the command knows that all of it is stored. */
public final class BackupRecord {

  private BackupRecord() {}

  /** The backup is good even if this fails, as it does at a node of release 0.4.0. */
  public static void send(RootCommand root, AdminClient client) {
    try {
      client.call(
          ClusterServiceGrpc.getRecordBackupMethod(), RecordBackupRequest.getDefaultInstance());
    } catch (AdminException e) {
      root.printNote("the backup is complete, but the cluster has not noted its time: " + e.text());
    }
  }
}
