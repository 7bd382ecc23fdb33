package io.quorate.chaos.operate;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("data-0.3.0")
class Release030IT extends EarlierReleases {

  @Test
  void dataAndBackupOpenWhole(@TempDir Path directory) throws Exception {
    assertDataAndBackupOpenWhole("0.3.0", directory);
  }
}
