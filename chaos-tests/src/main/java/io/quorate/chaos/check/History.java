package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.HistoryReader;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** All operations of a run in the order of their starts. Immutable. */
public final class History {

  private final List<Operation> operations;
  private final Map<Kind, List<Operation>> byKind;
  private final Map<Message, Operation> publishes = new HashMap<>();
  private final Set<Message> returned = new HashSet<>();
  private final List<MessageHistory> messages = new ArrayList<>();
  private final List<Operation> unpublished = new ArrayList<>();
  private final Disturbances disturbances;
  private final Channels channels;

  /** When clients acked, requeued or discarded their deliveries: by channel and delivery tag. */
  private final Map<Integer, Map<Long, Long>> answers = new HashMap<>();

  /** A delivery that its channel certainly has, from its arrival until a time. */
  record Held(Operation delivery, long until) {}

  private History(List<Operation> unordered) {
    operations = unordered.stream().sorted(Comparator.comparingLong(Operation::start)).toList();
    byKind = operations.stream().collect(Collectors.groupingBy(Operation::kind));
    Map<Message, List<Operation>> byMessage = new LinkedHashMap<>();
    Set<String> streams = StreamContent.limits(this).keySet();
    for (Operation operation : operations) {
      Message message = operation.message();
      if (message != null && !streams.contains(operation.target())) {
        byMessage.computeIfAbsent(message, key -> new ArrayList<>(3)).add(operation);
        if (operation.kind() == Kind.PUBLISH) {
          publishes.putIfAbsent(message, operation);
        } else if (operation.kind() == Kind.RETURN) {
          returned.add(message);
        }
      }
    }
    byMessage.forEach(this::addMessage);
    disturbances = new Disturbances(this);
    channels = new Channels(this);
    for (Operation answer : all(Kind.ACK, Kind.REQUEUE, Kind.DISCARD)) {
      answers
          .computeIfAbsent(answer.channel(), channel -> new HashMap<>())
          .put(answer.tag(), answer.start());
    }
  }

  /** A publish through bindings belongs to each queue that the message came to. */
  private void addMessage(Message message, List<Operation> all) {
    if (!publishes.containsKey(message)) {
      unpublished.addAll(all);
      return;
    }
    Map<String, List<Operation>> byQueue = new LinkedHashMap<>();
    all.forEach(one -> byQueue.computeIfAbsent(one.target(), key -> new ArrayList<>(3)).add(one));
    List<Operation> routed = byQueue.size() > 1 ? byQueue.remove("") : null;
    byQueue.forEach(
        (queue, own) -> {
          if (routed != null) {
            own.addAll(0, routed);
          }
          messages.add(MessageHistory.of(message, queue, own));
        });
  }

  /** Joins the events of operations, in the order of the file. Not thread-safe. */
  static final class Builder {

    private final List<Operation> operations = new ArrayList<>();
    private final Map<Object, Event> begun = new HashMap<>();

    void add(Event event) {
      // faults have no operation numbers
      Object key = event.kind() == Kind.FAULT ? event.detail() + " " + event.target() : event.op();
      Event first = begun.remove(key);
      if (event.type() != EventType.INVOKE) {
        operations.add(Operation.of(first == null ? event : first, event));
        return;
      }
      begun.put(key, event);
      if (first != null) { // the same fault again, without an end
        operations.add(Operation.of(first, first));
      }
    }

    /** What has not ended is unknown. */
    History build() {
      List<Operation> all = new ArrayList<>(operations);
      begun.values().forEach(event -> all.add(Operation.of(event, event)));
      return new History(all);
    }
  }

  /** Reads the history of a run. */
  public static History read(Path folder) {
    Builder builder = new Builder();
    HistoryReader.read(folder, builder::add);
    return builder.build();
  }

  /** All operations of some kinds, in order; without kinds all. */
  public List<Operation> all(Kind... kinds) {
    if (kinds.length == 1) {
      return byKind.getOrDefault(kinds[0], List.of());
    }
    Set<Kind> wanted = Set.of(kinds);
    return wanted.isEmpty()
        ? operations
        : operations.stream().filter(one -> wanted.contains(one.kind())).toList();
  }

  Map<String, List<Operation>> byTarget(Kind... kinds) {
    return all(kinds).stream().collect(Collectors.groupingBy(Operation::target));
  }

  Map<Integer, List<Operation>> byChannel(Kind... kinds) {
    return all(kinds).stream().collect(Collectors.groupingBy(Operation::channel));
  }

  public void forEach(Consumer<Operation> action, Kind... kinds) {
    all(kinds).forEach(action);
  }

  boolean has(Kind... kinds) {
    return !all(kinds).isEmpty();
  }

  /**
   * What happened to each published message in each queue, in the order of publishing. For streams
   * see {@link StreamContent}.
   */
  public List<MessageHistory> messages() {
    return messages;
  }

  /** The queues that were declared with an argument. */
  Set<String> queuesWith(String argument) {
    return all(Kind.DECLARE_QUEUE).stream()
        .filter(declaration -> declaration.detail().contains(argument))
        .map(Operation::target)
        .collect(Collectors.toSet());
  }

  Held held(Operation delivery) {
    long answered =
        answers
            .getOrDefault(delivery.channel(), Map.of())
            .getOrDefault(delivery.tag(), Long.MAX_VALUE);
    return new Held(delivery, Math.min(answered, channels.certainlyOpenUntil(delivery.channel())));
  }

  /**
   * Whether a fault explains a later delivery that ignores a held one. The cluster cannot know what
   * consumers do at a node that it does not reach.
   */
  boolean isExcused(Held held, Operation later) {
    return disturbances.anyFaultOf(held.delivery().node(), held.delivery().start(), later.end());
  }

  /** Operations on messages that were never published. */
  List<Operation> unpublished() {
    return unpublished;
  }

  /** When a message was published; 0 if it was not. */
  long publishStart(@Nullable Message message) {
    Operation publish = message == null ? null : publishes.get(message);
    return publish == null ? 0 : publish.start();
  }

  /** How long a message had to wait for its queue; -1 if it came there at once. */
  long waitMs(Message message) {
    Operation publish = publishes.get(message);
    return publish == null ? -1 : publish.tag();
  }

  /** Whether a message came back to its publisher as unroutable. */
  boolean isReturned(@Nullable Message message) {
    return message != null && returned.contains(message);
  }

  /** The marks of a phase. */
  public List<Operation> phases(String name) {
    return all(Kind.PHASE).stream().filter(mark -> mark.detail().equals(name)).toList();
  }

  /** The target of a phase, such as the name of the workload; null if there was no such phase. */
  public @Nullable String phase(String name) {
    return phases(name).stream().map(Operation::target).findFirst().orElse(null);
  }

  /** When a phase began; -1 if it did not. */
  public long phaseStart(String name) {
    return phases(name).stream().mapToLong(Operation::start).findFirst().orElse(-1);
  }

  /**
   * When the leaders had said that all queues were empty, and the harness began to move leaderships
   * to ask each replica; the end of time if they never did.
   */
  long emptySince() {
    long start = phaseStart("replica");
    return start < 0 ? Long.MAX_VALUE : start;
  }

  /** Whether the workload was meant to have successful operations of a kind, as far as known. */
  boolean expects(Kind kind) {
    String expected = phase("expects");
    return expected == null || List.of(expected.split(" ")).contains(kind.text());
  }

  /** The end of the last operation. */
  public long end() {
    return operations.stream().mapToLong(Operation::end).max().orElse(0);
  }

  public Disturbances disturbances() {
    return disturbances;
  }

  Channels channels() {
    return channels;
  }
}
