package io.quorate.amqp10;

import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import java.util.ArrayDeque;
import java.util.Objects;

/**
 * Takes the requests for {@link Management}, one after the other. The answers go to the {@link
 * ResponseLink} of the same name.
 */
final class RequestLink extends CommandLink {

  private static final int CREDIT = 8;

  private final ArrayDeque<Amqp10Message> waiting = new ArrayDeque<>();
  private boolean isBusy;

  RequestLink(Session session, Attach attach) {
    super(session, attach, CREDIT);
  }

  @Override
  void open() {
    Management.requirePaired(attach);
    attached(attach.source(), attach.target(), Attach.SENDER_SETTLED, maxBytes());
    writeFlow();
  }

  @Override
  void onCommand(Amqp10Message command, long deliveryId) {
    waiting.add(command);
    handleNext();
  }

  private void handleNext() {
    Amqp10Message request = isBusy ? null : waiting.poll();
    if (request == null) {
      return;
    }
    if (!(session.findPaired(this) instanceof ResponseLink responses)) {
      throw EndpointException.session(
          Condition.PRECONDITION_FAILED, "a request before the link for its response is attached");
    }
    isBusy = true;
    session
        .events()
        .post(
            AnswerPendingException.repeat(
                () ->
                    session.connection().endpoint().isOpen()
                        ? session.management().handle(request)
                        : RefusedException.<byte[]>future(
                            RefusedException.Reason.UNAVAILABLE, "the connection has ended"),
                session.events()::post),
            (response, error) ->
                run(
                    () -> {
                      isBusy = false;
                      if (error != null) {
                        throw Management.failure(error);
                      }
                      responses.send(Objects.requireNonNull(response), this::onAnswered);
                      if (isAttached()) {
                        handleNext();
                      }
                    }));
  }
}
