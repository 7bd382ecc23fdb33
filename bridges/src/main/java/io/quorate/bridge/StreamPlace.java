package io.quorate.bridge;

import io.quorate.frontend.core.consuming.StreamOptions;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.stream.StreamAge;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Where a shovel continues in a stream of another broker, which stores no offset for a consumer. It
 * is written to the catalog once a second. For the loop, but for {@link #mayBeStream}.
 *
 * <p>The shovel continues at the last record that it has forwarded, and skips that record. If
 * another record is there, the stream has been replaced, and is read from its beginning.
 */
public final class StreamPlace {
  private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long NONE = -1;
  private static final long FROM_FIRST = -2;

  /** What a source does with a record. */
  public enum Verdict {
    FORWARD,
    SKIP,
    REOPEN
  }

  private static final class Delivered {
    final long offset;
    final long checksum;
    boolean isDone;

    Delivered(long offset, long checksum) {
      this.offset = offset;
      this.checksum = checksum;
    }
  }

  private final Context context;
  private final BridgeSpec.Key key;
  private final Object givenStart;

  /** A note for another stream or another start does not apply. */
  private final String subject;

  /** By their tags, in order. Of a run of finished records only the last one stays. */
  private final TreeMap<Long, Delivered> open = new TreeMap<>();

  private volatile boolean mayBeStream;
  private boolean isStream;
  private boolean isLoaded;
  private boolean isLate;
  private boolean isFirstDelivery;
  private long sinceMs;
  private long offset = NONE;
  private long checksum;
  private boolean isChanged;
  private long savedNanos = System.nanoTime() - SAVE_NANOS;
  private CompletableFuture<?> saved = CompletableFuture.completedFuture(null);

  public StreamPlace(Context context, BridgeSpec spec) {
    From from = spec.source();
    this.context = context;
    this.key = spec.key();
    this.givenStart =
        Objects.requireNonNullElse(from.consumerArguments().get(StreamOptions.OFFSET), "next");
    this.subject =
        String.join("\n", from.uris().get(0).vhost(), from.queue(), givenStart.toString());
    this.mayBeStream =
        key.kind().equals(Bridges.SHOVEL)
            && !from.isLocal()
            && from.binding() == null
            && !from.consumerArguments().containsKey(StreamOptions.CONSUMER);
  }

  /** The shovel starts, and the catalog is current. */
  public void load() {
    if (isLoaded) {
      return;
    }
    isLoaded = true;
    sinceMs = System.currentTimeMillis();
    Map<?, ?> note = Note.OFFSET.read(context.broker(), key);
    if (subject.equals(note.get("subject"))
        && note.get("since") instanceof Number since
        && note.get("offset") instanceof Number last
        && note.get("checksum") instanceof Number sum) {
      isLate = true;
      sinceMs = since.longValue();
      offset = last.longValue();
      checksum = sum.longValue();
    }
  }

  public boolean mayBeStream() {
    return mayBeStream;
  }

  public boolean isStream() {
    return isStream;
  }

  public void setStream(boolean isOne) {
    isChanged |= isOne && !isStream;
    isStream = isOne;
    mayBeStream = isOne;
  }

  /** The shovel could not begin to read at once, so "next" would now mean a later record. */
  public void onLate() {
    isLate = true;
  }

  /** The value of {@code x-stream-offset} for a new consumer. */
  public Object begin() {
    open.clear();
    isFirstDelivery = true;
    boolean wasLate = isLate;
    isLate = true;
    if (offset == FROM_FIRST) {
      return "first";
    } else if (offset != NONE) {
      return offset;
    }
    return wasLate && givenStart instanceof String text && !text.equals("first")
        ? Date.from(Instant.ofEpochMilli(sinceMs - Math.max(0, StreamAge.parseMs(text))))
        : givenStart;
  }

  /**
   * @param header the record's {@code x-stream-offset}
   */
  public Verdict onDelivery(Parcel parcel, @Nullable Object header) {
    if (!(header instanceof Number number)) {
      return Verdict.FORWARD;
    }
    CRC32C sum = new CRC32C();
    parcel.message().getBody().asReadOnlyByteBufferList().forEach(sum::update);
    boolean isKnown = isFirstDelivery && number.longValue() <= offset;
    isFirstDelivery = false;
    if (!isKnown) {
      open.put(parcel.tag(), new Delivered(number.longValue(), sum.getValue()));
      return Verdict.FORWARD;
    } else if (number.longValue() == offset && sum.getValue() == checksum) {
      return Verdict.SKIP;
    }
    offset = FROM_FIRST;
    isChanged = true;
    return Verdict.REOPEN;
  }

  /** The record need not come again. */
  public void onDone(Parcel parcel) {
    Delivered done = open.get(parcel.tag());
    if (done == null) {
      return;
    }
    done.isDone = true;
    Map.Entry<Long, Delivered> before = open.lowerEntry(parcel.tag());
    if (before != null && before.getValue().isDone) {
      open.remove(before.getKey());
    }
    while (!open.isEmpty() && open.firstEntry().getValue().isDone) {
      Delivered first = open.pollFirstEntry().getValue();
      offset = first.offset;
      checksum = first.checksum;
      isChanged = true;
    }
  }

  public void saveIfDue() {
    if (isChanged && saved.isDone() && System.nanoTime() - savedNanos >= SAVE_NANOS) {
      save();
    }
  }

  /** Never fails: an older place only repeats records. */
  public CompletableFuture<?> save() {
    if (isChanged) {
      isChanged = false;
      savedNanos = System.nanoTime();
      Map<String, Object> note =
          Map.of("subject", subject, "since", sinceMs, "offset", offset, "checksum", checksum);
      saved =
          saved
              .thenCompose(before -> Note.OFFSET.write(context.broker(), key, note))
              .exceptionally(
                  failure -> {
                    context.post(() -> isChanged = true);
                    return null;
                  });
    }
    return saved;
  }
}
