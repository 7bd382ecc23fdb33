package io.quorate.streams;

import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.Command;
import io.quorate.streams.protocol.FrameReader;
import io.quorate.streams.protocol.FrameWriter;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes PublishConfirm and PublishError. They wait while a large frame arrives: Python's rstream
 * notes the ids of a frame only after it has sent all of it, and ignores an earlier answer.
 */
final class PublishAnswers {

  /** Enough for a frame with about a million messages. Beyond it, answers do not wait. */
  private static final int MAX_HELD_BYTES = 8 << 20;

  private static final int ANSWER_BYTES = 96;

  private record Answer(int publisher, LongBuffer ids, Code code) {}

  private final StreamConnection connection;
  private final FrameReader reader;
  private List<Answer> held = new ArrayList<>();
  private int heldBytes;

  PublishAnswers(StreamConnection connection, FrameReader reader) {
    this.connection = connection;
    this.reader = reader;
  }

  int heldBytes() {
    return heldBytes;
  }

  void send(int publisher, long[] ids, Code code) {
    held.add(new Answer(publisher, LongBuffer.wrap(ids), code));
    heldBytes += ANSWER_BYTES + Long.BYTES * ids.length;
    sendHeld();
  }

  /** Does nothing while the answers have to wait. */
  void sendHeld() {
    if (heldBytes > (reader.isWithinLargeFrame() ? MAX_HELD_BYTES : 0)) {
      List<Answer> due = held;
      held = new ArrayList<>();
      heldBytes = 0;
      due.forEach(this::write);
    }
  }

  /** Writes as many frames as the ids need. */
  private void write(Answer answer) {
    boolean isError = answer.code() != Code.OK;
    int key = (isError ? Command.PUBLISH_ERROR : Command.PUBLISH_CONFIRM).key();
    int idBytes = Long.BYTES + (isError ? Short.BYTES : 0);
    int inFrame = (connection.terms().frameMax() - FrameWriter.OVERHEAD) / idBytes;
    while (answer.ids().hasRemaining()) {
      int some = Math.min(inFrame, answer.ids().remaining());
      FrameWriter out = new FrameWriter(connection.socket().writer(some * idBytes), key, 1);
      out.uint8(answer.publisher()).int32(some);
      for (int i = 0; i < some; i++) {
        out.int64(answer.ids().get());
        if (isError) {
          out.code(answer.code());
          connection.context().metrics().streamCodeSent(answer.code().number());
        }
      }
      out.end();
    }
  }
}
