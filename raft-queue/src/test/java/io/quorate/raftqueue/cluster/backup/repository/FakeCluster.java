package io.quorate.raftqueue.cluster.backup.repository;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupHoldings;
import io.quorate.log.v1.BackupManifest;
import io.quorate.log.v1.HeldGroup;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** Files that grow and go, and a backup of them that leaves out what a repository holds. */
final class FakeCluster {
  private static final String STATE = "catalog/state";

  private final Random random;
  private final Map<String, byte[]> files = new TreeMap<>();
  private int nextName;
  String name = "prod";
  String id = ClusterId.random();

  FakeCluster(long seed) {
    random = new Random(seed);
    change();
  }

  /** Has a new state and a new file, and may have lost an old one. */
  void change() {
    files.put(STATE, bytes(1 + random.nextInt(100)));
    add(random.nextInt(300));
    if (random.nextBoolean()) {
      files.remove("catalog/pages/" + random.nextInt(nextName));
    }
  }

  void add(int size) {
    files.put("catalog/pages/" + nextName++, bytes(size));
  }

  private byte[] bytes(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return bytes;
  }

  Map<String, ByteString> content() {
    Map<String, ByteString> content = new TreeMap<>();
    files.forEach((file, bytes) -> content.put(file, ByteString.copyFrom(bytes)));
    return content;
  }

  static Map<String, ByteString> contentOf(SavedBackup backup) throws IOException {
    backup.requireFiles();
    Map<String, ByteString> content = new TreeMap<>();
    for (BackupFile file : SavedBackup.filesOf(backup.manifest()).toList()) {
      content.put(file.getName(), ByteString.copyFrom(backup.readAll(file)));
    }
    return content;
  }

  /** The parts of a backup, of which the last one is the manifest. */
  List<Backup.Part> send(ByteString holdings, Instant time) throws IOException {
    List<Long> held =
        BackupHoldings.parseFrom(holdings)
            .getGroupsOrDefault("catalog", HeldGroup.getDefaultInstance())
            .getVersionsList();
    List<Backup.Part> parts = new ArrayList<>();
    BackupGroup.Builder group = BackupGroup.newBuilder().setGroup(RaftGroup.CATALOG);
    content()
        .forEach(
            (file, bytes) -> {
              long version = file.equals(STATE) ? 0 : file.hashCode();
              int kept = held.contains(version) ? bytes.size() : 0;
              CRC32C checksum = new CRC32C();
              checksum.update(bytes.substring(kept).toByteArray());
              parts.add(new Backup.Part(file, bytes.substring(kept), false, kept, version, 1, 0));
              group.addFiles(
                  BackupFile.newBuilder()
                      .setName(file)
                      .setSize(bytes.size())
                      .setChecksum((int) checksum.getValue()));
            });
    BackupManifest manifest =
        BackupManifest.newBuilder()
            .setVersion(ManifestFile.WHOLE_FILES)
            .setCluster(name)
            .setClusterId(id)
            .setTime(time.toString())
            .addGroups(group)
            .build();
    parts.add(
        new Backup.Part(
            ManifestFile.NAME, ByteString.copyFromUtf8(ManifestFile.print(manifest)), true));
    return parts;
  }

  /** Gives a run all parts. */
  static SavedBackup save(BackupRun run, List<Backup.Part> parts) throws IOException {
    for (Backup.Part part : parts.subList(0, parts.size() - 1)) {
      run.write(part);
    }
    return run.commit(parts.get(parts.size() - 1));
  }
}
