package io.quorate.raftqueue.queue.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.message.LargeBodies;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PageFormatTest {
  @ParameterizedTest
  @ValueSource(ints = {200_000, 300_000, 3_000_000})
  void aSmallMessageDoesNotKeepItsPageInMemory(int neighbourBytes) throws IOException {
    Message small = Message.newBuilder().setBody(ByteString.copyFromUtf8("small")).build();
    PageRecord record =
        PageRecord.newBuilder()
            .addMessages(small)
            .addMessages(
                Message.newBuilder().setBody(ByteString.copyFrom(new byte[neighbourBytes])))
            .build();
    byte[] page = new byte[PageFormat.size(record)];
    PageFormat.encode(record, page, 0);

    PageRecord read = PageFormat.decode(page);
    assertThat(read).isEqualTo(record);
    Arrays.fill(page, (byte) 1);

    assertThat(read.getMessages(0)).isEqualTo(small);
    assertThat(read.getMessages(1).getBody().byteAt(0) == 1)
        .as("refers to the page")
        .isEqualTo(neighbourBytes >= LargeBodies.PART_BYTES);
  }
}
