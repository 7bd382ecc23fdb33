package io.quorate.frontend.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Collections;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TextSearchTest {

  @Test
  void itFindsWhatAPlainSearchFindsInLowerCase() {
    Random random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      String wanted = letters(random, 1 + random.nextInt(7));
      String body = letters(random, random.nextInt(40));
      assertThat(new TextSearch(wanted).isIn(ByteString.copyFromUtf8(body)))
          .as("%s in %s", wanted, body)
          .isEqualTo(body.toLowerCase(Locale.ROOT).contains(wanted.toLowerCase(Locale.ROOT)));
    }
  }

  @Test
  void itFindsATextAtEachPlaceInBinaryData() {
    TextSearch search = new TextSearch("größe");
    for (int before = 0; before < 9_000; before++) {
      ByteString binary = ByteString.copyFrom(new byte[before]).concat(ByteString.fromHex("ff"));
      assertThat(search.isIn(binary.concat(ByteString.copyFromUtf8("GRÖßE")))).isTrue();
    }
  }

  @Test
  void aBodyInPiecesIsNotCopied() {
    ByteString body =
        ByteString.copyFrom(Collections.nCopies(128, ByteString.copyFrom(new byte[1 << 16])));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    boolean isFound = new TextSearch("a").isIn(body);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(body.size() / 2);
    assertThat(isFound).isFalse();
  }

  private static String letters(Random random, int length) {
    StringBuilder text = new StringBuilder();
    random.ints(length, 0, 4).forEach(i -> text.append("aAäÄ".charAt(i)));
    return text.toString();
  }
}
