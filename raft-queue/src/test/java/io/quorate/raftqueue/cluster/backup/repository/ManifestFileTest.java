package io.quorate.raftqueue.cluster.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupManifest;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A damaged manifest is refused, because it could restore a shard without its messages. */
class ManifestFileTest {

  private static final String FILE = "manifest";
  private static final BackupManifest MANIFEST =
      BackupManifest.newBuilder()
          .setVersion(ManifestFile.WHOLE_FILES)
          .setCluster("Zürich")
          .addGroups(group(1, "shard-1/state"))
          .addGroups(group(RaftGroup.CATALOG, "catalog/state"))
          .build();

  private static BackupGroup.Builder group(int number, String state) {
    return BackupGroup.newBuilder()
        .setGroup(number)
        .setIndex(17)
        .addFiles(BackupFile.newBuilder().setName(state).setSize(100));
  }

  private static BackupManifest parse(String text) throws IOException {
    return ManifestFile.parse(text.getBytes(UTF_8), FILE);
  }

  @Test
  void readsBothKindsOfLineEnds() throws IOException {
    String text = ManifestFile.print(MANIFEST);

    assertThat(parse(text)).isEqualTo(MANIFEST);
    assertThat(parse(text.replace("\n", "\r\n"))).isEqualTo(MANIFEST);
  }

  @Test
  void refusesEachFlippedBit() {
    String text = ManifestFile.print(MANIFEST);
    byte[] whole = text.getBytes(UTF_8);
    for (int bit = 0; bit < 8 * whole.length; bit++) {
      byte[] damaged = whole.clone();
      damaged[bit / 8] ^= (byte) (1 << (bit % 8));

      assertThatThrownBy(() -> ManifestFile.parse(damaged, FILE), "bit %d", bit)
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void readsManifestWithoutChecksumUnlessItHasAnUnknownField() throws IOException {
    String text = TextFormat.printer().printToString(MANIFEST);

    assertThat(parse(text)).isEqualTo(MANIFEST);
    assertThatThrownBy(() -> parse(text.replaceFirst("groups", "grouqs")))
        .hasMessageContaining("is damaged");
  }
}
