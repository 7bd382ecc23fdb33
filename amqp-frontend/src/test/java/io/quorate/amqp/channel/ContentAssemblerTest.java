package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.frontend.message.PublishedMessage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The bytes of incomplete messages are counted, whatever their frames look like. */
class ContentAssemblerTest {

  private final AtomicInteger held = new AtomicInteger();
  private final ContentAssembler assembler = new ContentAssembler(held::addAndGet);

  private void begin(long bodyBytes, int propertyBytes) {
    assembler.begin(new BasicPublish("", "queue", false, false));
    assertThat(assembler.onHeader(ContentHeader.of(bodyBytes, new byte[propertyBytes]))).isNull();
  }

  @Test
  void emptyPartsAreNotKept() {
    begin(2, 2);
    int before = held.get();
    for (int i = 0; i < 1_000; i++) {
      assertThat(assembler.onBody(ByteString.EMPTY)).isNull();
    }
    assertThat(held.get()).isEqualTo(before);
    assertThat(assembler.onBody(ByteString.copyFromUtf8("a"))).isNull();
    assertThat(assembler.onBody(ByteString.EMPTY)).isNull();
    PublishedMessage content = assembler.onBody(ByteString.copyFromUtf8("b"));
    assertThat(content).isNotNull();
    assertThat(content.body().toStringUtf8()).isEqualTo("ab");
    assertThat(held.get()).isZero();
  }

  @Test
  void smallPartsCountWhatTheyTake() {
    begin(1_000, 2);
    int before = held.get();
    for (int i = 0; i < 500; i++) {
      assembler.onBody(ByteString.copyFromUtf8("x"));
    }
    assertThat(held.get() - before).isGreaterThanOrEqualTo(500 * 40);
  }

  @Test
  void propertiesCountFromTheHeaderOn() {
    begin(10, 100_000);
    assertThat(held.get()).isGreaterThanOrEqualTo(100_000);
    assembler.reset();
    assertThat(held.get()).isZero();
  }
}
