package io.quorate.bridge;

import com.google.protobuf.ByteString;
import io.quorate.bridge.BridgeSpec.Options;
import io.quorate.bridge.transit.Numbering;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/** Two brokers and the runs of one bridge between them, with seeded delays. */
final class World {

  private record Event(long atMs, long order, Runnable action) {}

  private record Stored(int id, PublishOptions.Number number) {}

  private static final Hooks SHOVEL =
      new Hooks() {
        @Override
        public boolean keepsUnroutable() {
          return true;
        }
      };

  final Random random;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::order));
  private long eventCount;
  long nowMs;

  // The source. With numbers, its queue is the transit queue, which is filled from the backlog.
  private final boolean isNumbered;
  private Deque<Integer> backlog = new ArrayDeque<>();
  private TreeMap<Long, Stored> queue = new TreeMap<>();
  private final Map<Long, In> holders = new HashMap<>();
  private final List<In> consumers = new ArrayList<>();
  private Numbering numbering;
  private long nextPosition;
  final Map<Integer, Integer> deliveryCounts = new HashMap<>();

  /** Whether the source tells how often it has got a message back. */
  boolean countsReturns;

  boolean takesAnew = true;
  int mostReturns;
  private final Map<Long, Integer> returnCounts = new HashMap<>();
  final List<Integer> rejected = new ArrayList<>();
  final List<Integer> trashed = new ArrayList<>();
  boolean isTrashDown;

  // The destination.
  final List<Integer> received = new ArrayList<>();
  private final Set<String> numbers = new HashSet<>();
  private final Map<String, Long> floors = new HashMap<>();
  private final List<Out> publishers = new ArrayList<>();
  boolean isDown;
  boolean isFull;

  /** Messages for a full queue, of which another queue stores each attempt. */
  IntPredicate isHalfRefused = id -> false;

  boolean hasWays;
  final List<Integer> copies = new ArrayList<>();
  int room = Integer.MAX_VALUE;
  IntPredicate isInvalid = id -> false;
  IntPredicate isUnroutable = id -> false;
  IntPredicate closesChannel = id -> false;

  World(long seed, int messages, boolean isNumbered) {
    this.random = new Random(seed);
    this.isNumbered = isNumbered;
    for (int id = 0; id < messages; id++) {
      backlog.add(id);
    }
    renumber();
    serve();
  }

  void after(long ms, Runnable action) {
    events.add(new Event(nowMs + ms, eventCount++, action));
  }

  void run(long ms) {
    long until = nowMs + ms;
    while (!events.isEmpty() && events.peek().atMs <= until) {
      Event next = events.remove();
      nowMs = next.atMs;
      next.action.run();
    }
    nowMs = until;
  }

  int left() {
    return backlog.size() + queue.size();
  }

  int unacked() {
    return holders.size();
  }

  private void renumber() {
    numbering = new Numbering("run " + random.nextLong());
  }

  private void serve() {
    if (isNumbered) {
      numbering.onSettled();
      Stored oldest = queue.isEmpty() ? null : queue.firstEntry().getValue();
      numbering.onOldest(
          numbering.settled(), oldest == null, oldest == null ? null : oldest.number);
    }
    for (int i = 0; !backlog.isEmpty() && (!isNumbered || (i < 50 && numbering.room() > 0)); i++) {
      queue.put(nextPosition++, new Stored(backlog.remove(), isNumbered ? numbering.next() : null));
    }
    consumers.forEach(In::fill);
    after(5, this::serve);
  }

  /** Acks that are on their way are lost. */
  void crashSource() {
    List.copyOf(consumers).forEach(In::fail);
    renumber();
  }

  /** It keeps what it has stored. Confirms that are on their way are lost. */
  void crashDestination() {
    List.copyOf(publishers).forEach(out -> out.fail(listener -> listener.onLost("crashed")));
  }

  /** Returns what restores the source to this moment. */
  Runnable backUp() {
    Deque<Integer> oldBacklog = new ArrayDeque<>(backlog);
    TreeMap<Long, Stored> oldQueue = new TreeMap<>(queue);
    long oldPosition = nextPosition;
    return () -> {
      crashSource();
      backlog = oldBacklog;
      queue = oldQueue;
      nextPosition = oldPosition;
    };
  }

  /** One direction of a connection: it keeps the order. */
  private final class Wire {
    private long lastMs;

    void send(Runnable action) {
      lastMs = Math.max(lastMs, nowMs + 1 + random.nextInt(8));
      after(lastMs - nowMs, action);
    }
  }

  /** A node with one transfer. While it is frozen, its events wait. */
  final class Node {
    final Transfer transfer;
    private final List<Runnable> inbox = new ArrayList<>();
    private boolean isFrozen;
    private boolean isWoken;

    Node(Options options) {
      this(options, new Returns());
    }

    Node(Options options, Returns returns) {
      transfer =
          new Transfer(
              options,
              SHOVEL,
              new Transfer.Ends(() -> new In(this), () -> new Out(this), 1),
              returns,
              new HeldMemory(new MemoryPool(0), this::wake),
              () -> nowMs,
              this::wake);
      tick();
    }

    private void tick() {
      wake();
      after(200, this::tick);
    }

    private void wake() {
      if (!isWoken) {
        isWoken = true;
        after(
            0,
            () ->
                tell(
                    () -> {
                      isWoken = false;
                      transfer.step();
                    }));
      }
    }

    private void tell(Runnable event) {
      if (isFrozen) {
        inbox.add(event);
      } else {
        event.run();
      }
    }

    /** The source gives up on it after a second. */
    void freeze(long ms) {
      isFrozen = true;
      after(
          1_000,
          () -> List.copyOf(consumers).stream().filter(in -> in.node == this).forEach(In::fail));
      after(
          ms,
          () -> {
            isFrozen = false;
            List<Runnable> waited = List.copyOf(inbox);
            inbox.clear();
            waited.forEach(Runnable::run);
          });
    }
  }

  private final class In implements Source {
    final Node node;
    private final Wire up = new Wire();
    private final Wire down = new Wire();
    private Listener listener;
    private long credit;
    private int underway;

    In(Node node) {
      this.node = node;
    }

    private void reply(Runnable event) {
      down.send(() -> node.tell(event));
    }

    private void request(Runnable action) {
      up.send(
          () -> {
            if (consumers.contains(this)) {
              action.run();
            }
          });
    }

    @Override
    public void open(Listener events, Destination.Protection protection) {
      listener = events;
      up.send(
          () -> {
            consumers.add(this);
            int ready = left() - unacked();
            reply(() -> events.onOpen(ready, 0));
          });
    }

    void fill() {
      for (Map.Entry<Long, Stored> entry : queue.entrySet()) {
        if (credit <= 0) {
          return;
        } else if (holders.putIfAbsent(entry.getKey(), this) == null) {
          credit--;
          underway++;
          Stored stored = entry.getValue();
          deliveryCounts.merge(stored.id, 1, Integer::sum);
          PublishOptions.Number n = stored.number;
          Message message =
              Message.newBuilder()
                  .setRoutingKey("" + stored.id)
                  .setProperties(ByteString.copyFrom(new byte[2]))
                  .setBody(
                      ByteString.copyFromUtf8(
                          n == null ? "" : n.producer() + "/" + n.sequence() + "/" + n.floor()))
                  .build();
          Parcel parcel = new Parcel(entry.getKey(), message, false, null);
          parcel.setRequeues(countsReturns ? returnCounts.getOrDefault(entry.getKey(), 0) : 0);
          reply(
              () -> {
                underway--;
                listener.onDelivery(parcel);
              });
        }
      }
    }

    private void end() {
      consumers.remove(this);
      holders.forEach(
          (position, holder) -> {
            if (holder == this) {
              mostReturns = Math.max(mostReturns, returnCounts.merge(position, 1, Integer::sum));
            }
          });
      holders.values().removeIf(holder -> holder == this);
    }

    void fail() {
      end();
      reply(() -> listener.onLost("gone"));
    }

    @Override
    public String uri() {
      return "there";
    }

    @Override
    public boolean isExactlyOnce() {
      return isNumbered;
    }

    @Override
    public void demand(boolean isWanted, long room) {
      credit = isWanted ? room - underway : 0;
    }

    @Override
    public boolean isConsuming() {
      return credit > 0 || underway > 0;
    }

    @Override
    public void ack(List<Parcel> parcels) {
      request(() -> parcels.forEach(this::remove));
    }

    @Override
    public void reject(Parcel parcel) {
      request(() -> rejected.add(remove(parcel).id));
    }

    @Override
    public CompletableFuture<?> trash(List<Parcel> parcels) {
      CompletableFuture<Void> kept = new CompletableFuture<>();
      up.send(
          () -> {
            if (isTrashDown) {
              node.tell(() -> kept.completeExceptionally(new IllegalStateException("down")));
              return;
            }
            parcels.forEach(one -> trashed.add(Integer.valueOf(one.message().getRoutingKey())));
            node.tell(
                () -> {
                  ack(parcels);
                  kept.complete(null);
                });
          });
      return kept;
    }

    @Override
    public boolean keep(Parcel parcel) {
      return true;
    }

    @Override
    public boolean countsReturns() {
      return countsReturns;
    }

    @Override
    public Destination wayBack(Parcel parcel) {
      Out back = new Out(node);
      back.isToSource = true;
      return back;
    }

    private Stored remove(Parcel parcel) {
      if (!holders.remove(parcel.tag(), this)) {
        throw new AssertionError("released twice: " + parcel.tag());
      }
      return queue.remove(parcel.tag());
    }

    @Override
    public CompletableFuture<Void> close() {
      CompletableFuture<Void> closed = new CompletableFuture<>();
      credit = 0;
      up.send(
          () -> {
            end();
            reply(() -> closed.complete(null));
          });
      return closed;
    }
  }

  private final class Out implements Destination {
    private final Node node;
    private final Wire up = new Wire();
    private final Wire down = new Wire();
    private Listener listener;
    private boolean hasFailed;
    boolean isToSource;

    Out(Node node) {
      this.node = node;
    }

    private void reply(Runnable event) {
      down.send(
          () -> {
            if (!hasFailed) {
              node.tell(event);
            }
          });
    }

    void fail(Consumer<Listener> event) {
      hasFailed = true;
      publishers.remove(this);
      down.send(() -> node.tell(() -> event.accept(listener)));
    }

    @Override
    public void open(Listener events) {
      listener = events;
      up.send(
          () -> {
            if (isDown) {
              fail(to -> to.onLost("down"));
            } else {
              publishers.add(this);
              reply(events::onOpen);
            }
          });
    }

    @Override
    public String uri() {
      return "elsewhere";
    }

    @Override
    public boolean offer(Parcel parcel) {
      if (!hasWays
          || !listener.holdBack(
              parcel, new Way(Integer.parseInt(parcel.message().getRoutingKey()) % 500, true))) {
        up.send(() -> receive(parcel));
      }
      return true;
    }

    private void receive(Parcel parcel) {
      int id = Integer.parseInt(parcel.message().getRoutingKey());
      if (hasFailed) {
        return;
      } else if (isToSource && takesAnew) {
        queue.put(nextPosition++, new Stored(id, null));
        reply(() -> listener.onTaken(parcel));
      } else if (isHalfRefused.test(id)) {
        copies.add(id);
        reply(() -> listener.onLater(parcel, "one is full"));
      } else if (isUnroutable.test(id)) {
        reply(() -> listener.onUnroutable(parcel, "the key " + id));
      } else if (isInvalid.test(id)) {
        fail(to -> to.onOneInvalid("too large"));
      } else if (closesChannel.test(id)) {
        fail(to -> to.onLost("no exchange"));
      } else if (isFull || received.size() >= room) {
        reply(() -> listener.onLater(parcel, "full"));
      } else {
        if (isNew(parcel.message().getBody().toStringUtf8().split("/"))) {
          received.add(id);
        }
        reply(() -> listener.onTaken(parcel));
      }
    }

    private boolean isNew(String[] number) {
      return number.length < 3
          || (Long.parseLong(number[1])
                  >= floors.merge(number[0], Long.parseLong(number[2]), Math::max)
              && numbers.add(number[0] + "/" + number[1]));
    }

    @Override
    public void close() {
      up.send(() -> publishers.remove(this));
    }
  }
}
