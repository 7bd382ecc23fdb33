package io.quorate.streams;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.message.AppendedEntries;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.raftqueue.api.stream.StreamStats;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A broker with the stream "s", which keeps only its last block and answers at once. It checks what
 * the cluster takes on trust from a frontend.
 */
final class StubbedStreamBroker {

  private static final UserDefinition USER =
      new UserDefinition("user", null, Set.of(), Map.of("/", Permissions.ALL), Map.of(), 1);
  private static final VhostDefinition VHOST = new VhostDefinition("/", Map.of());
  private static final QueueDefinition STREAM =
      new QueueDefinition(
          new QueueRef(1, 0), "/", "s", true, false, false, null, Map.of("x-queue-type", "stream"));
  private static final ExchangeDefinition EXCHANGE =
      new ExchangeDefinition("/", "x", "direct", true, false, false, Map.of());

  /** Of the members that have joined, oldest first. */
  final List<GroupMember.Listener> members = new ArrayList<>();

  /** Readers and members that have not left. */
  int consumers;

  /** Of any name and password: a token. */
  Login login = new Login(USER, Login.NEVER - 1);

  int stepsDown;
  long haltedAt = ReaderHalt.NONE;
  long appends;
  long appendsBeforeOffset;

  private @Nullable Block last;
  private long endOffset;

  private final Catalog catalog =
      stub(
          Catalog.class,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "vhost" -> arguments[0].equals("/") ? VHOST : null;
                case "user" -> USER;
                case "membership" -> Membership.NONE;
                case "accessVersion" -> 1L;
                case "queue" -> arguments.length == 1 || arguments[1].equals("s") ? STREAM : null;
                case "exchange" -> arguments[1].equals("x") ? EXCHANGE : null;
                case "route" -> List.of(STREAM.ref());
                case "bindings", "bindingsFrom" -> List.of();
                case "settingsVersion" -> null; // so the settings are never read
                default -> throw new AssertionError(method);
              });
  private final MessageCounts counts = new MessageCounts(catalog);

  /** Both a reader and a member. */
  private final InvocationHandler consumer =
      (proxy, method, arguments) -> {
        if (method.getName().equals("stepDown")) {
          stepsDown++;
          return null;
        }
        consumers--;
        return completedFuture(null);
      };

  private final ConsumerHandle reader = stub(ConsumerHandle.class, consumer);
  private final GroupMember member = stub(GroupMember.class, consumer);

  private final Streams streams =
      stub(
          Streams.class,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "append" -> append((AppendedEntries) arguments[1], (Completion) arguments[2]);
                case "read" -> read((StreamCursor) arguments[1], (StreamRead.Options) arguments[2]);
                case "resolve" -> completedFuture(resolve((StreamStart) arguments[1]));
                case "reportHalt" -> {
                  haltedAt = (long) arguments[1];
                  yield null;
                }
                case "lastId" -> completedFuture(0L);
                case "storedOffset" -> completedFuture(OptionalLong.empty());
                case "stats" -> completedFuture(new StreamStats(0, endOffset, 0, 0, 1, 0, 0));
                case "storeOffset" -> {
                  appendsBeforeOffset = appends;
                  ((Completion) arguments[4]).done(Outcome.ACCEPTED);
                  yield null;
                }
                case "join" -> {
                  GroupMember.Listener listener = (GroupMember.Listener) arguments[3];
                  members.add(listener);
                  listener.onActivated(OptionalLong.empty()); // before the result, as it may
                  yield accept(member);
                }
                default -> throw new AssertionError(method);
              });

  final Broker broker =
      stub(
          Broker.class,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "catalog" -> catalog;
                case "streams" -> streams;
                case "messageCounts" -> counts;
                case "isWritable" -> true;
                case "placeQueue", "localShard" -> 0;
                case "authenticate" -> completedFuture(login);
                case "refreshCatalog" -> completedFuture(null);
                case "consume" -> accept(reader);
                case "changeCatalog", "delete" ->
                    RefusedException.future(RefusedException.Reason.UNAVAILABLE, "no leader");
                default -> InvocationHandler.invokeDefault(proxy, method, arguments);
              });

  static <T> T stub(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private <T> CompletableFuture<T> accept(T accepted) {
    consumers++;
    return completedFuture(accepted);
  }

  private @Nullable Object append(AppendedEntries entries, Completion completion) {
    ByteBuffer data = entries.data().asReadOnlyByteBuffer();
    int records = 0;
    for (int i = 0; i < entries.entries(); i++) {
      boolean isBatch = data.get(data.position()) < 0;
      records += isBatch ? data.getShort(data.position() + 1) & 0xffff : 1;
      int size = data.position(data.position() + (isBatch ? 7 : 0)).getInt();
      data.position(data.position() + size);
      if (i > 0
          && !entries.reference().isEmpty()
          && Long.compareUnsigned(entries.ids()[i - 1], entries.ids()[i]) >= 0) {
        throw new AssertionError("the ids do not rise");
      }
    }
    if (data.hasRemaining() || records != entries.records() || records < entries.entries()) {
      throw new AssertionError("the counts do not agree with the data: " + entries);
    }
    last =
        new BlockBuilder(Block.Kind.ENTRIES, endOffset, 1)
            .add(entries.data(), entries.entries(), records, entries.filterHashes())
            .build();
    endOffset += records;
    appends++;
    completion.done(Outcome.ACCEPTED);
    return null;
  }

  private StreamCursor resolve(StreamStart start) {
    if (start.kind() == StreamStart.Kind.NEXT) {
      return StreamCursor.atOffset(endOffset);
    }
    // the last record of the last block, so that the block is cut
    return StreamCursor.atOffset(
        start.kind() == StreamStart.Kind.LAST ? Math.max(0, endOffset - 1) : start.value());
  }

  private CompletableFuture<StreamRead> read(StreamCursor from, StreamRead.Options options) {
    StreamCursor end = StreamCursor.atOffset(endOffset);
    if (last != null && from.offset() < endOffset) {
      return completedFuture(new StreamRead(List.of(last), end, last.firstOffset(), endOffset));
    }
    return options.waits()
        ? new CompletableFuture<>()
        : completedFuture(new StreamRead(List.of(), from, 0, endOffset));
  }
}
