package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The start of a replica that has a snapshot, and has lost some of its files. */
class MissingFilesTest {
  @TempDir Path group;
  private Path log;

  @BeforeEach
  void storeSnapshot() throws IOException {
    SnapshotStore store = open();
    log = Files.createDirectories(store.logDirectory());
    Path attachments = Files.createDirectories(store.newAttachments());
    Files.writeString(attachments.resolve("page"), "messages");
    store.add(Files.writeString(store.newFile(), "state"), attachments, TermIndex.valueOf(1, 9));
  }

  private SnapshotStore open() throws IOException {
    SnapshotStore store = new SnapshotStore();
    store.open(group);
    return store;
  }

  @Test
  void aSnapshotWithoutTheLogDoesNotStart() throws IOException {
    assertThatThrownBy(new ReplicaFiles(group)::repair).hasMessageContaining("entries missing");
    DurableFiles.delete(log);
    assertThatThrownBy(new ReplicaFiles(group)::repair).hasMessageContaining("entries missing");
  }

  @Test
  void refusedStartsKeepTheOnlyCopyOfTheMessages() throws IOException {
    Files.createFile(log.resolve("log_inprogress_10"));
    Path digest = group.resolve("sm/snapshot.1_9.md5");
    Path away = Files.move(digest, group.resolve("away"));
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(this::open).hasMessageContaining("entries missing");
    }

    Files.move(away, digest);

    assertThat(group.resolve("sm/files.1_9/page")).hasContent("messages");
    assertThat(open().getLatestSnapshot()).isNotNull();
  }

  @Test
  void aWholeLogReplacesACorruptSnapshot() throws IOException {
    Files.createFile(log.resolve("log_inprogress_0"));
    Files.writeString(group.resolve("sm/snapshot.1_9"), "other");

    assertThat(open().getLatestSnapshot()).isNull();
    assertThat(group.resolve("sm/snapshot.1_9.corrupt")).exists();
  }
}
