package io.quorate.raftqueue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Batch;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntryParserTest {

  @ParameterizedTest
  @CsvSource({
    "2000000, 2100000, true",
    "2000000, 3000000, false",
    "262144, 263000, true",
    "200000, 210000, false"
  })
  void onlyALargeMessageThatFillsItsArrayRefersToIt(int bodyBytes, int arrayBytes, boolean refers) {
    Batch.Builder builder = Batch.newBuilder();
    builder
        .addRunsBuilder()
        .addOperationsBuilder()
        .getEnqueueBuilder()
        .getMessageBuilder()
        .setBody(ByteString.copyFrom(new byte[bodyBytes]));
    Batch batch = builder.build();
    byte[] array = Arrays.copyOf(batch.toByteArray(), arrayBytes);

    Batch read = EntryParser.parse(ByteBuffer.wrap(array, 0, batch.getSerializedSize()));

    assertThat(read).isEqualTo(batch);
    Arrays.fill(array, (byte) 1);
    assertThat(!read.equals(batch)).isEqualTo(refers);
  }
}
