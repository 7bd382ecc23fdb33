package io.quorate.chaos.limits;

import java.io.IOException;

/** A client of a protocol with channels or sessions. */
abstract class ChannelClient extends TransactedClient {
  /** Below the default of {@code amqp.frame-max}. */
  static final int FRAME_PAYLOAD = 127 << 10;

  ChannelClient(Site site) throws IOException {
    super(site);
  }

  /** Returns its number, and does not wait for the answer. */
  abstract int openChannel() throws IOException;

  /** Sends all but the last frame of a message beside others, and returns what completes it. */
  abstract Step beginMessage(Ledger.Message message) throws IOException;
}
