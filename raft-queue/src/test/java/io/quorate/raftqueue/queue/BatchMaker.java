package io.quorate.raftqueue.queue;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CancelTransaction;
import io.quorate.log.v1.CloseQueue;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.DeliveryWatermark;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.EndHold;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.ForgetRefused;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.KeyExchange;
import io.quorate.log.v1.KeyOrigin;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.KeySettings;
import io.quorate.log.v1.LetterRoute;
import io.quorate.log.v1.OpenSession;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Outgoing;
import io.quorate.log.v1.ParkLetters;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Producer;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.RequestId;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.SetHadConsumer;
import io.quorate.log.v1.SetPaused;
import io.quorate.log.v1.StoreOffset;
import io.quorate.log.v1.Transaction;
import io.quorate.log.v1.TransactionId;
import io.quorate.message.v1.Feedback;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/** Turns small random numbers into entries as a leader would write them, and into bad ones. */
final class BatchMaker {

  /** What is to happen. */
  enum Kind {
    ENQUEUE,
    ENQUEUE_WITH_RULES,
    ENQUEUE_WITH_KEYS,
    CANCEL_DELAYED,
    CONTINUE_CANCELLATIONS,
    FORGET_KEYS,
    DROP,
    ACK,
    REQUEUE,
    SHORTEN_DELAYS,
    MARK_REPLACED,
    END_TTL,
    PURGE,
    WATERMARK,
    CONSUMED,
    END,
    CREATE,
    DELETE,
    OPEN,
    FORGET,
    TRANSACTION,
    HOLD,
    END_HOLD,
    CANCEL,
    PARK,
    RECOVER,
    APPEND,
    STORE_OFFSET,
    RETAIN,
    PAUSE
  }

  /** The queue with this id is a stream. */
  static final int STREAM = 4;

  /**
   * @param session 0 for the leader's own, else a node
   * @param skew added to the number that would be right: below 0 sent twice, above 0 a gap
   * @param queues ids of queues; where one is wanted, the first
   * @param positions numbers of messages
   * @param newEntry whether a new entry begins with it
   */
  record Step(
      Kind kind,
      int session,
      int skew,
      List<Integer> queues,
      List<Integer> positions,
      boolean newEntry) {

    Step of(Kind other) {
      return new Step(other, session, skew, queues, positions, newEntry);
    }
  }

  private final Map<Integer, Long> sequences = new HashMap<>();
  private final Map<Integer, Long> incarnations = new HashMap<>();
  private final List<Batch> batches = new java.util.ArrayList<>();
  private Batch.Builder open = newBatch();
  private int bodies;

  static List<Batch> batches(List<Step> steps) {
    BatchMaker maker = new BatchMaker();
    maker.bootstrap();
    steps.forEach(maker::add);
    maker.close();
    return maker.batches;
  }

  private static Batch.Builder newBatch() {
    return Batch.newBuilder().setLevel(Release.THIS.maxLevel());
  }

  /** Two sessions, two queues and a stream, so that most steps find something to work on. */
  private void bootstrap() {
    for (int id = 1; id <= 2; id++) {
      add(new Step(Kind.OPEN, id, 0, List.of(1), List.of(), false));
      add(new Step(Kind.CREATE, 0, 0, List.of(id), List.of(), false));
    }
    add(new Step(Kind.CREATE, 0, 0, List.of(STREAM), List.of(), false));
  }

  private void close() {
    // The clocks of leaders differ, so the time also goes back.
    batches.add(open.setTimeMs(10L * batches.size() + bodies % 3 * 20).build());
    open = newBatch();
  }

  private void add(Step step) {
    if (step.newEntry()) {
      close();
    }
    if (step.kind() == Kind.RECOVER) {
      close();
      open.setDepartedNodes(step.queues().get(0));
    }
    boolean leaders =
        switch (step.kind()) {
          case OPEN, WATERMARK, CONSUMED, END, PURGE, CREATE, DELETE, FORGET -> true;
          case DROP,
              PARK,
              RECOVER,
              SHORTEN_DELAYS,
              MARK_REPLACED,
              END_TTL,
              FORGET_KEYS,
              CONTINUE_CANCELLATIONS ->
              true;
          case ENQUEUE_WITH_KEYS, CANCEL_DELAYED -> step.session() == 0;
          case ENQUEUE, ENQUEUE_WITH_RULES, ACK, REQUEUE, PAUSE -> step.session() == 0;
          case TRANSACTION, HOLD, END_HOLD, CANCEL, APPEND, STORE_OFFSET, RETAIN ->
              step.session() == 0;
        };
    if (leaders) {
      open.addRunsBuilder().addOperations(operation(step));
      return;
    }
    int node = step.session();
    long right = sequences.merge(node, 1L, Long::sum);
    if (step.skew() != 0) {
      sequences.merge(node, -1L, Long::sum);
    }
    Operation numbered =
        operation(step).toBuilder().setSequence(Math.max(0, right + step.skew())).build();
    Session session = session(node);
    int last = open.getRunsCount() - 1;
    Run.Builder run =
        last >= 0
                && open.getRunsBuilder(last).hasSession()
                && open.getRunsBuilder(last).getSession().equals(session)
            ? open.getRunsBuilder(last)
            : open.addRunsBuilder().setSession(session);
    run.addOperations(numbered);
  }

  private Session session(int node) {
    return Session.newBuilder()
        .setNode(node)
        .setIncarnation(incarnations.getOrDefault(node, 1L))
        .build();
  }

  private RequestId request(long number) {
    return RequestId.newBuilder()
        .setSession(session((int) (number % 3)))
        .setId(number + 2)
        .setFirstPending(number)
        .build();
  }

  /** Few names, so that they replace each other, and values of which one message can have two. */
  private static Feedback feedback(List<Long> numbers) {
    Feedback.Builder feedback =
        Feedback.newBuilder()
            .setFailed(numbers.size() % 2 == 0)
            .setDelayMs(numbers.size() % 3 * 50);
    feedback.setIsUncounted(!numbers.isEmpty() && numbers.get(0) % 2 == 0);
    feedback.setIsInterrupted(!numbers.isEmpty() && numbers.get(0) % 3 == 0);
    for (long number : numbers) {
      if (number % 2 == 1) {
        feedback
            .addAnnotationsBuilder()
            .setName("x-" + number % 5)
            .setValue(ByteString.copyFrom(new byte[(int) (number % 3 == 0 ? 15_000 : number)]));
      }
    }
    return feedback.build();
  }

  private Operation operation(Step step) {
    List<Long> positions = step.positions().stream().map(Integer::longValue).toList();
    long queue = step.queues().get(0);
    long position = positions.isEmpty() ? 0 : positions.get(0);
    long stream = position % 8 == 7 ? queue : STREAM;
    Operation.Builder operation = Operation.newBuilder();
    switch (step.kind()) {
      case APPEND -> operation.setAppend(append(position, positions.size()).setQueueId(stream));
      case STORE_OFFSET -> {
        StoreOffset.Builder store =
            StoreOffset.newBuilder()
                .setQueueId(stream)
                .setName("c" + positions.size() % 2)
                .setOffset(position % 2)
                .setForget(position % 5 == 4);
        operation.setStoreOffset(queue == 1 ? store : store.setExpectedOffset(position % 3 - 1));
      }
      case RETAIN ->
          operation.setRetain(
              Retain.newBuilder()
                  .setQueueId(stream)
                  .setFirstOffset(position * queue)
                  .setSegmentBytes(positions.size() % 4 * 70)
                  .setClose(position % 3 == 0));
      case ENQUEUE ->
          operation.setEnqueue(
              Enqueue.newBuilder()
                  .addAllQueueIds(step.queues().stream().map(Integer::longValue).toList())
                  .setMessage(message()));
      case ENQUEUE_WITH_RULES -> {
        Enqueue.Builder enqueue = Enqueue.newBuilder().setMessage(message());
        for (int id : step.queues()) {
          enqueue
              .addQueueIds(id)
              .addPlacements(
                  placement(id, position)
                      .setTtlFromMs(position % 3 * 7)
                      .setExpiresAtMs(position * 1_000)
                      .setReadyAtMs(position % 5 * 100)
                      .setPriority((int) position % 3 - 1)
                      .setGroup(position % 4)
                      .setTenant((position + id) % 3)
                      .setDeliveryMark(position % 2));
        }
        if (position % 2 == 0) {
          enqueue.setProducer(producer(position, position % 4));
        }
        if (position % 5 == 0) {
          enqueue.setForwarder(Producer.newBuilder().setName("f").setSequence(1 + position / 5));
        }
        operation.setEnqueue(enqueue);
      }
      case ENQUEUE_WITH_KEYS, CANCEL_DELAYED -> operation.setEnqueue(keyed(step, position));
      case CONTINUE_CANCELLATIONS ->
          operation.getContinueCancellationsBuilder().setQueueId(queue).setLimit(positions.size());
      case MARK_REPLACED ->
          operation.getMarkReplacedBuilder().setQueueId(queue).addAllPositions(positions);
      case END_TTL -> operation.getEndTtlBuilder().setQueueId(queue).setBelowPosition(position);
      case FORGET_KEYS ->
          operation.setForgetKeys(
              (position % 2 == 0
                      ? ForgetKeys.newBuilder()
                      : ForgetKeys.newBuilder()
                          .setSettings(keySettings(position))
                          .addAllDeletedExchanges(
                              positions.stream().skip(1).map(BatchMaker::exchange).toList()))
                  .setQueueId(queue)
                  .setUpToMs(position)
                  .setWindowSize(positions.size()));
      case TRANSACTION -> {
        Transaction.Builder transaction =
            Transaction.newBuilder()
                .addOperations(operation(step.of(Kind.ENQUEUE)))
                .addOperations(operation(step.of(Kind.ACK)))
                .addOperations(Operation.newBuilder().setEnqueue(numbered(step, position % 4)))
                .addOperations(Operation.newBuilder().setEnqueue(numbered(step, position % 3)))
                .addOutgoing(outgoing(position))
                .setRefused(position % 7 == 6);
        if (position % 2 == 0) {
          transaction.setId(transactionId(position));
        } else {
          transaction
              .addOperationsBuilder()
              .setEnqueue(keyed(step.of(Kind.ENQUEUE), position).clearProducer());
        }
        if (positions.size() % 3 == 2) {
          transaction.addOperations(operation(step.of(Kind.STORE_OFFSET)));
        }
        operation.setTransaction(transaction);
      }
      case HOLD ->
          operation.setHold(
              Hold.newBuilder()
                  .setId(transactionId(position))
                  .setRefused(position % 7 == 6)
                  .addNumbered(numbered(step, position % 4).clearMessage())
                  .addOperations(
                      operation(
                          step.of(
                              switch ((int) position % 3) {
                                case 0 -> Kind.ACK;
                                case 1 -> Kind.REQUEUE;
                                default -> Kind.DROP;
                              }))));
      case END_HOLD ->
          operation.setEndHold(
              EndHold.newBuilder()
                  .setId(transactionId(position))
                  .setCommitted(positions.size() % 2 == 0)
                  .setKeepsTargets(positions.size() % 4 == 2)
                  .setIsOverdue(positions.size() % 4 == 1));
      case CANCEL ->
          operation.setCancelTransaction(
              CancelTransaction.newBuilder()
                  .setId(transactionId(position))
                  .setOutgoing(outgoing(position)));
      case DROP ->
          operation.setDrop(
              dropWithRoute(position)
                  .setQueueId(queue)
                  .addAllPositions(positions)
                  .setReason(Drop.Reason.forNumber((int) position % 5))
                  .setReplaced(position % 8 == 1)
                  .setWithoutAck(positions.size() % 2 == 1)
                  .setDeadLetter(position % 3 == 0)
                  .setFeedback(feedback(positions)));
      case ACK ->
          operation.setAck(
              DeliveredMessages.newBuilder()
                  .setQueueId(queue)
                  .addAllPositions(positions)
                  .setRejected(positions.size() == 2)
                  .setCause(DeliveredMessages.Cause.values()[(int) position % 8]));
      case REQUEUE ->
          operation.setRequeue(
              DeliveredMessages.newBuilder()
                  .setQueueId(queue)
                  .addAllPositions(positions)
                  .addAllReadyAtMs(position % 2 == 0 ? times(positions, 200) : List.of())
                  .setFeedback(feedback(positions)));
      case SHORTEN_DELAYS -> {
        List<Long> many = LongStream.rangeClosed(1, position + 8).boxed().toList();
        operation
            .getShortenDelaysBuilder()
            .setQueueId(queue)
            .addAllPositions(many)
            .addAllReadyAtMs(times(many, 20 * position));
      }
      case PURGE ->
          operation.setPurge(
              Purge.newBuilder()
                  .setQueueId(queue)
                  .setUpToPosition(position + 5)
                  .setKeepsLetters(position % 2 == 0)
                  .addAllExceptPositions(positions)
                  .setRequest(request(position)));
      case WATERMARK ->
          operation.setDeliveryWatermark(
              DeliveryWatermark.newBuilder()
                  .setQueueId(queue)
                  .setPosition(position)
                  .addAllMarkedPositions(positions)
                  .setMark(position + 1));
      case PAUSE ->
          operation.setSetPaused(
              SetPaused.newBuilder().setQueueId(queue).setPaused(position % 2 == 1));
      case CONSUMED ->
          operation.setSetHadConsumer(
              SetHadConsumer.newBuilder().setQueueId(queue).setHadConsumer(step.skew() == 0));
      case END ->
          operation.setCloseQueue(
              CloseQueue.newBuilder()
                  .setQueueId(queue)
                  .setIfNextPosition(position)
                  .setRequest(request(position))
                  .setReady(position)
                  .setNextPosition(1));
      case PARK ->
          operation.setParkLetters(
              ParkLetters.newBuilder()
                  .setQueueId(queue)
                  .addAllPositions(LongStream.rangeClosed(1, position + 3).boxed().toList())
                  .setResume(positions.size() % 2 == 0));
      case CREATE, RECOVER ->
          operation.setCreateQueue(
              CreateQueue.newBuilder().setQueueId(queue).setStream(queue == STREAM));
      case DELETE -> operation.setDeleteQueue(DeleteQueue.newBuilder().setQueueId(queue));
      case OPEN -> {
        int node = Math.max(1, step.session());
        incarnations.merge(
            node,
            Math.max(1, 1L + step.skew()),
            (old, ignored) -> Math.max(1, old + 1 + step.skew()));
        sequences.remove(node);
        operation.setOpenSession(OpenSession.newBuilder().setSession(session(node)));
      }
      case FORGET ->
          operation.setForgetRefused(
              ForgetRefused.newBuilder()
                  .setSession(session(Math.max(1, step.session())))
                  .setUpToSequence(position));
    }
    return operation.build();
  }

  /** Few keys and times, so that they meet. Streams get no rule for a key. */
  private Enqueue.Builder keyed(Step step, long number) {
    boolean cancels = step.kind() == Kind.CANCEL_DELAYED;
    long key = 1 + bodies % 4;
    Enqueue.Builder enqueue = Enqueue.newBuilder().setMessage(message());
    enqueue.getKeysBuilder().setDelayKey(1 + key % 2).setCancelledKey(cancels ? 1 + key % 2 : 0);
    if (number % 6 == 0) {
      enqueue.setProducer(producer(number, number % 4));
    }
    long[] ends = {DeduplicationKeys.WHILE_QUEUED, DeduplicationKeys.WITHOUT_END, number + 8};
    for (int id : step.queues()) {
      Placement.Builder placement =
          enqueue.addQueueIds(id).addPlacementsBuilder().setRefused(number == 11);
      if (id != STREAM && cancels) {
        placement.getCancellationBuilder().setAfterMs(number * 10).setLimit((int) number % 3);
      } else if (id != STREAM) {
        placement
            .setReadyAtMs(number % 5 * 100)
            .getKeyBuilder()
            .setHigh(key / 2)
            .setLow(key % 2)
            .setNowMs(number)
            .setUntilMs(ends[step.positions().size() % 3])
            .setWindowSize(1 + number % 4)
            .setDoomedPosition(bodies % 4)
            .setIsDeadLetter(number % 7 == 3);
        if (bodies % 5 != 0) {
          addSettings(placement.getKeyBuilder(), step.positions().size());
        }
      }
    }
    return enqueue;
  }

  /** Every third entry is a sub-batch. The ids of a reference often overlap earlier ones. */
  private Append.Builder append(long firstId, int more) {
    Append.Builder append = Append.newBuilder().setEntryCount(1 + more);
    if (more % 3 == 2 && firstId % 2 == 1) {
      append.setAfterId(firstId / 2);
    }
    for (int i = 0; i <= more; i++) {
      byte body = (byte) ++bodies;
      boolean isBatch = bodies % 3 == 0;
      byte[] entry =
          isBatch
              ? new byte[] {-128, 0, 2, 0, 0, 0, 1, 0, 0, 0, 1, body}
              : new byte[] {0, 0, 0, 1, body};
      append
          .setEntries(append.getEntries().concat(ByteString.copyFrom(entry)))
          .setRecordCount(append.getRecordCount() + (isBatch ? 2 : 1));
      if (more % 3 != 0) {
        append.setReference("r" + more % 3).addIds(firstId + i);
      }
    }
    return firstId % 2 == 0 ? append : append.addFilterHashes((int) firstId % 3);
  }

  private static Producer.Builder producer(long position, long epoch) {
    return Producer.newBuilder()
        .setName("p" + position % 3)
        .setSequence(1 + position / 2 + epoch)
        .setEpoch(epoch);
  }

  private Enqueue.Builder numbered(Step step, long epoch) {
    long position = step.positions().isEmpty() ? 0 : step.positions().get(0);
    return operation(step.of(Kind.ENQUEUE)).getEnqueue().toBuilder()
        .setProducer(producer(position, epoch));
  }

  /** One of a few, so that operations meet. */
  private TransactionId transactionId(long position) {
    return TransactionId.newBuilder().setSession(session(1)).setNumber(1 + position % 4).build();
  }

  private Outgoing outgoing(long position) {
    return Outgoing.newBuilder()
        .setQueueId(Outbox.id(0, (int) position % 2))
        .setMessage(message())
        .build();
  }

  private Message message() {
    int number = ++bodies;
    return Message.newBuilder()
        .setExchange(number % 2 == 0 ? "" : "amq.topic")
        .setRoutingKey("key" + number)
        .setFilterHash(number % 3)
        .setProperties(ByteString.copyFrom(new byte[2 + (int) (number / 7 % 3)]))
        .setBody(ByteString.copyFromUtf8("body " + number))
        .build();
  }

  /** Some have none, as below level 3. */
  private static Drop.Builder dropWithRoute(long position) {
    LetterRoute.Builder route =
        LetterRoute.newBuilder()
            .setExchange("x" + position % 4)
            .setIsAtLeastOnce(position % 2 == 0);
    if (position % 5 == 0) {
      route.setRoutingKey("");
    }
    return position % 3 == 0 && position % 9 != 0
        ? Drop.newBuilder().setRoute(route)
        : Drop.newBuilder();
  }

  private static List<Long> times(List<Long> positions, long stepMs) {
    return positions.stream().map(position -> position * stepMs).toList();
  }

  /** Some are refused, and most of those are dead letters, with or without a route. */
  private static Placement.Builder placement(int queue, long number) {
    Placement.Builder placement = Placement.newBuilder().setRefused((queue + number) % 4 == 0);
    if (placement.getRefused() && queue != STREAM && number % 3 != 1) {
      placement.setDeadLetter(true);
      if (dropWithRoute(number).hasRoute()) {
        placement.setRoute(dropWithRoute(number).getRoute());
      }
    }
    return placement;
  }

  private static KeySettings keySettings(long number) {
    return KeySettings.newBuilder()
        .setIsOn(number % 5 != 4)
        .setSize(number % 3)
        .setTtlMs(number % 4 * 4)
        .build();
  }

  /** Makes it a rule of level 3. */
  private void addSettings(KeyRule.Builder rule, int choice) {
    KeySettings settings = keySettings(choice);
    KeyOrigin.Builder origin = KeyOrigin.newBuilder().setTtlMs(bodies % 7 == 0 ? 20 : 0);
    if (!settings.getIsOn() || bodies % 3 == 0) {
      origin.setHasExchange(true).setExchangeSize(bodies % 2 * 2).setExchangeTtlMs(bodies % 9);
      origin.setSource(exchange(bodies));
    }
    if (bodies % 5 < 2) {
      rule.setDeletedExchange(exchange(choice));
    }
    rule.setSettings(settings)
        .setOrigin(origin)
        .setUntilMs(DeduplicationKeys.endOf(settings, rule.getOrigin(), rule.getNowMs()))
        .setWindowSize(DeduplicationKeys.capacity(settings, rule.getOrigin()));
  }

  private static KeyExchange exchange(long number) {
    return KeyExchange.newBuilder().setName("e" + number % 2).setId(number / 2 % 2).build();
  }
}
