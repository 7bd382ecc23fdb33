package io.quorate.raftqueue.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.link.v1.SnapshotFile;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupManifest;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.fetch.Range;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BackupSenderTest {

  private final AtomicBoolean isDown = new AtomicBoolean();
  private final List<String> checked = new CopyOnWriteArrayList<>();

  /** Each of its files has the first digits. */
  private final class Digits implements BackupSender.Source {
    private final List<SnapshotFile> files;

    Digits(SnapshotFile... files) {
      this.files = List.of(files);
    }

    @Override
    public int node() {
      return 2;
    }

    @Override
    public List<SnapshotFile> files() {
      return files;
    }

    @Override
    public void checkEmpty(String file) {
      checked.add(file);
    }

    @Override
    public String name() {
      return "digits";
    }

    @Override
    public Limits limits() {
      return new Limits(4, 1, Duration.ofMinutes(1), 1);
    }

    @Override
    public CompletableFuture<ByteBuffer> read(List<Range> ranges) throws IOException {
      if (isDown.get()) {
        throw new IOException("down");
      }
      byte[] digits = "0123456789".getBytes(StandardCharsets.UTF_8);
      Range first = ranges.get(0);
      return CompletableFuture.completedFuture(
          ByteBuffer.wrap(digits, (int) first.offset(), (int) first.length()));
    }
  }

  private static SnapshotFile file(String name, long size, long keptBytes) {
    return SnapshotFile.newBuilder().setName(name).setSize(size).setKeptBytes(keptBytes).build();
  }

  private Backup send(SnapshotFile... files) {
    BackupSender.Group shard =
        new BackupSender.Group(BackupGroup.getDefaultInstance(), new Digits(files), () -> {});
    return new BackupSender(BackupManifest.getDefaultInstance(), List.of(shard));
  }

  @Test
  void eachFileHasAPartAndLacksWhatIsKept() {
    List<String> parts = new ArrayList<>();
    try (Backup backup = send(file("grown", 9, 3), file("held", 5, 5), file("empty", 0, 0))) {
      for (Backup.Part part = backup.next().join(); !part.isLast(); part = backup.next().join()) {
        parts.add(part.file() + " " + part.keptBytes() + ":" + part.data().toStringUtf8());
        assertThat(part.totalBytes()).isEqualTo(6);
      }
    }
    assertThat(parts)
        .containsExactly(
            "shard-0/grown 3:3456", "shard-0/grown 3:78", "shard-0/held 5:", "shard-0/empty 0:");
    assertThat(checked).containsExactly("empty");
  }

  @Test
  void theLossOfANodeFailsTheNextFileAndEachLaterCall() {
    try (Backup backup = send(file("first", 1, 0), file("second", 1, 0))) {
      backup.next().join();
      isDown.set(true);

      for (int i = 0; i < 3; i++) {
        assertThatThrownBy(() -> backup.next().get())
            .hasMessageContaining("no backup of shard 0 from node 2");
      }
    }
  }
}
