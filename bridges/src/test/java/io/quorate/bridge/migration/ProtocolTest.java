package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.message.v1.Message;
import org.junit.jupiter.api.Test;

class ProtocolTest {

  private static final BasicProperties ENCODED =
      new BasicProperties(
          null, null, null, null, null, null, null, null, null, null, "amqp-1.0", null, null, null);

  private static Protocol after(ByteString body) {
    return Protocol.BASIC_SO_FAR.forMessage(Message.newBuilder().setBody(body).build(), ENCODED);
  }

  @Test
  void anEncodedValueChangesTheProtocol() {
    assertThat(after(ByteString.fromHex("005377a1026869"))).isEqualTo(Protocol.AMQP_1_0_SO_FAR);
  }

  @Test
  void aTypeThatWasCopiedToAnotherBodyDoesNot() {
    assertThat(after(ByteString.copyFromUtf8("{\"total\": 20}"))).isEqualTo(Protocol.BASIC_SO_FAR);
    assertThat(after(ByteString.EMPTY)).isEqualTo(Protocol.BASIC_SO_FAR);
  }
}
