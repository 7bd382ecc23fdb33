package io.quorate.admin.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.quorate.admin.Json;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.settings.Suggestions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reply with a list: filters, sorts and cuts it as the caller asks. Only what the reply has is
 * described, and a long list in parts, so that 100,000 queues take little memory.
 *
 * @param total how many there are without filters
 * @param order the default one
 * @param name which the filter looks at
 * @param describe to JSON, in the same order; null for an item that is gone meanwhile
 * @param keys what to sort items by, in the same order; null to take it from their descriptions
 */
record Listing<T>(
    Call call,
    List<T> items,
    int total,
    Comparator<T> order,
    Function<T, String> name,
    Function<List<T>, CompletableFuture<List<@Nullable JsonObject>>> describe,
    @Nullable Function<List<T>, CompletableFuture<List<@Nullable JsonElement>>> keys) {

  /** Of lists and objects. */
  static final String COLUMNS = "columns string";

  /** Of all lists. */
  static final List<String> PARAMETERS =
      List.of(
          "page integer",
          "page_size integer",
          "name string",
          "use_regex boolean",
          "sort string",
          "sort_reverse boolean",
          COLUMNS);

  private static final int DEFAULT_PAGE = 100;
  private static final int MAX_PAGE = 500;

  private static final int SAMPLE = 100;

  /** Items that are described at one time. */
  private static final int PART = 500;

  /** Items whose keys are collected at one time. */
  private static final int KEYS = 10_000;

  private record Keyed<T>(T item, @Nullable JsonElement key) {}

  record Page(
      int totalCount,
      int filteredCount,
      int itemCount,
      int page,
      int pageSize,
      int pageCount,
      List<JsonObject> items,
      @Nullable List<String> incomplete,
      @Nullable List<?> undecided) {}

  private record Row(Object view, String vhost, String name) {}

  /**
   * Refuses a misspelled field in {@code columns} or {@code sort}, since it would look like an
   * unknown value. Other columns pass, because RabbitMQ's tools ask for some that Quorate lacks.
   */
  static void checkFields(Call call, Endpoint.Schema schema) {
    if (call.query("columns").isEmpty() && call.query("sort").isEmpty()) {
      return;
    }
    List<String> known = schema.fieldNames();
    call.fieldsIn("columns")
        .filter(column -> Suggestions.nearMiss(column, known).isPresent())
        .forEach(column -> call.input().checkName("column", column, known));
    call.fieldsIn("sort")
        .forEach(field -> call.input().checkName("field to sort by", field, known));
  }

  /** Whether the headers of the reply are sent before all of so many items are described. */
  static boolean isSentInParts(Call call, int items) {
    return !call.query().containsKey("page") && items > PART;
  }

  /** A list of views, which stay in memory until its last part is sent. */
  static CompletableFuture<Reply> of(Call call, List<?> views) {
    List<Row> rows =
        views.stream()
            .map(view -> new Row(view, Json.text(view, "vhost"), Json.text(view, "name")))
            .toList();
    return new Listing<>(
            call,
            rows,
            rows.size(),
            Comparator.comparing(Row::vhost).thenComparing(Row::name),
            Row::name,
            part ->
                CompletableFuture.completedFuture(
                    part.stream()
                        .<@Nullable JsonObject>map(row -> Json.fieldsOf(row.view()))
                        .toList()),
            null)
        .reply()
        .thenApply(reply -> reply.parts() == null ? reply : reply.holding(estimateBytes(views)));
  }

  /** By a sample. A view takes up to twice as much heap as its JSON has characters. */
  private static long estimateBytes(List<?> views) {
    int step = 1 + views.size() / SAMPLE;
    long characters = 0;
    for (int i = 0; i < views.size(); i += step) {
      characters += Json.fieldsOf(views.get(i)).toString().length();
    }
    return 2 * characters * step;
  }

  CompletableFuture<Reply> reply() {
    return reply(List::of);
  }

  /**
   * @param undecided names, for a page, the items that its filter or its order could not judge
   */
  CompletableFuture<Reply> reply(Supplier<List<?>> undecided) {
    boolean isPaged = call.query().containsKey("page");
    int page = isPaged ? number("page", 1, 1, Integer.MAX_VALUE) : 1;
    int size = isPaged ? number("page_size", DEFAULT_PAGE, 1, MAX_PAGE) : 0;
    List<T> filtered = isPaged ? items.stream().filter(filter()).toList() : items;
    if (!isPaged) {
      return sorted(filtered, 0, filtered.size()).thenCompose(sorted -> new Parts(sorted).begin());
    }
    int pages = (filtered.size() + size - 1) / size;
    if ((page - 1L) * size > filtered.size()) { // RabbitMQ has an empty page behind a full one
      throw new HttpError(
          400,
          "page_out_of_range",
          "expected a page up to %d, got %d".formatted(Math.max(1, pages), page));
    }
    int end = Math.min(filtered.size(), page * size);
    return sorted(filtered, (page - 1) * size, end)
        .thenCompose(describe::apply)
        .thenApply(this::withColumns)
        .thenApply(
            shown -> {
              List<String> missing = call.gathering().missing();
              return Reply.ok(
                  new Page(
                      total,
                      filtered.size(),
                      shown.size(),
                      page,
                      size,
                      pages,
                      shown,
                      missing.isEmpty() ? null : missing,
                      undecided.get().isEmpty() ? null : undecided.get()));
            });
  }

  private int number(String parameter, int missing, int min, int max) {
    String text = call.query().get(parameter);
    try {
      int number = text == null ? missing : Integer.parseInt(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // refused below
    }
    throw new HttpError(
        400,
        "invalid_pagination_parameters",
        "invalid %s: expected %d to %d, got %s".formatted(parameter, min, max, text));
  }

  private Predicate<T> filter() {
    String text = call.query("name");
    if (text.isEmpty()) {
      return item -> true;
    }
    if (!call.flag("use_regex")) {
      String part = text.toLowerCase(Locale.ROOT);
      return item -> name.apply(item).toLowerCase(Locale.ROOT).contains(part);
    }
    String problem = NamePattern.problem(text);
    if (problem != null) {
      throw HttpError.badRequest("invalid regular expression in 'name': " + problem);
    }
    Predicate<String> names = search("(?i)" + text);
    return item -> names.test(name.apply(item));
  }

  /** Searches the names of one request for a regular expression of its caller. */
  static Predicate<String> search(String pattern) {
    return NamePattern.of(pattern)
        .series(
            () ->
                HttpError.badRequest(
                    "the regular expression takes too many steps: expected one that backtracks less"));
  }

  // ---- order

  /** A range of the items in the order that the caller asks for. */
  private CompletableFuture<List<T>> sorted(List<T> chosen, int from, int to) {
    String path = call.query("sort");
    boolean isReversed = call.flag("sort_reverse");
    if (path.isEmpty() || path.equals("name")) {
      Comparator<T> wanted = path.isEmpty() ? order : Comparator.comparing(name);
      return CompletableFuture.completedFuture(
          range(chosen, from, to, isReversed ? wanted.reversed() : wanted));
    }
    Comparator<Keyed<T>> byKey = (a, b) -> compare(a.key(), b.key());
    return keyed(chosen, path)
        .thenApply(
            keyed ->
                range(keyed, from, to, isReversed ? byKey.reversed() : byKey).stream()
                    .map(Keyed::item)
                    .toList());
  }

  /**
   * A range of the items in an order; equal ones stay in theirs, so no page repeats an item. Looks
   * for the part of the items that has the range, and sorts only that: to sort 100,000 takes longer
   * than the rest of a page.
   */
  static <E> List<E> range(List<E> items, int from, int to, Comparator<E> order) {
    Comparator<Integer> byPlace =
        (a, b) -> {
          int compared = order.compare(items.get(a), items.get(b));
          return compared != 0 ? compared : Integer.compare(a, b);
        };
    List<Integer> part = IntStream.range(0, items.size()).boxed().toList();
    int before = 0; // items before the part
    while (part.size() > MAX_PAGE) {
      Integer pivot = pivot(part, from - before, to - before, byPlace);
      List<Integer> lower = new ArrayList<>();
      List<Integer> others = new ArrayList<>();
      for (Integer place : part) {
        (byPlace.compare(place, pivot) < 0 ? lower : others).add(place);
      }
      int end = before + lower.size();
      if (to <= end) {
        part = lower;
      } else if (from >= end) {
        part = others;
        before = end;
      } else {
        break; // the range is in both
      }
    }
    return part.stream()
        .sorted(byPlace)
        .skip(from - before)
        .limit(to - from)
        .map(items::get)
        .toList();
  }

  /** One that is close to the range, by a sample: then most items are compared once. */
  private static Integer pivot(List<Integer> part, int from, int to, Comparator<Integer> byPlace) {
    boolean isInFront = from + to < part.size();
    long rank = (long) (isInFront ? to : from) * SAMPLE / part.size() + (isInFront ? 2 : -2);
    return ThreadLocalRandom.current()
        .ints(SAMPLE, 0, part.size())
        .mapToObj(part::get)
        .sorted(byPlace)
        .skip(Math.max(0, Math.min(SAMPLE - 1, rank)))
        .findFirst()
        .orElseThrow();
  }

  /** The items with what to sort them by, a part after the other. */
  private CompletableFuture<List<Keyed<T>>> keyed(List<T> chosen, String path) {
    List<Keyed<T>> keyed = new ArrayList<>(chosen.size());
    CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    int size = keys == null ? PART : KEYS;
    for (int from = 0; from < chosen.size(); from += size) {
      List<T> part = chosen.subList(from, Math.min(chosen.size(), from + size));
      last =
          last.thenCompose(before -> keys == null ? described(part, path) : keys.apply(part))
              .thenAccept(
                  found -> {
                    for (int i = 0; i < part.size(); i++) {
                      keyed.add(new Keyed<>(part.get(i), found.get(i)));
                    }
                  });
    }
    return last.thenApply(done -> keyed);
  }

  /** The keys from descriptions, which cost far more than the keys. */
  private CompletableFuture<List<@Nullable JsonElement>> described(List<T> part, String path) {
    return describe
        .apply(part)
        .thenApply(
            items ->
                items.stream()
                    .<@Nullable JsonElement>map(item -> item == null ? null : Json.at(item, path))
                    .toList());
  }

  /** Numbers by value, other values by their text, missing ones first. */
  private static int compare(@Nullable JsonElement a, @Nullable JsonElement b) {
    if (a == null || b == null) {
      return Boolean.compare(a != null, b != null);
    }
    return isNumber(a) && isNumber(b)
        ? Double.compare(a.getAsDouble(), b.getAsDouble())
        : a.toString().compareTo(b.toString());
  }

  private static boolean isNumber(JsonElement value) {
    return value instanceof JsonPrimitive primitive && primitive.isNumber();
  }

  // ---- the reply

  /** The items of a list without pages, one part after the other. */
  private final class Parts {
    private final List<T> sorted;
    private int from;
    private @Nullable List<JsonObject> first;
    private boolean isMarked;

    Parts(List<T> sorted) {
      this.sorted = sorted;
    }

    /** Describes the first part before the headers are sent, so that they name what it lacks. */
    CompletableFuture<Reply> begin() {
      return describeNext()
          .thenApply(
              part -> {
                first = part;
                isMarked = !call.gathering().missing().isEmpty();
                return Reply.array(this::next);
              });
    }

    /** A list that began as a whole one fails at a gap, since it is too late for the header. */
    private CompletableFuture<List<JsonObject>> next() {
      List<JsonObject> described = first;
      if (described != null) {
        first = null;
        return CompletableFuture.completedFuture(described);
      }
      return describeNext()
          .thenApply(
              part -> {
                if (!isMarked) {
                  call.gathering().requireAll("the list would look whole");
                }
                return part;
              });
    }

    private CompletableFuture<List<JsonObject>> describeNext() {
      if (from >= sorted.size()) {
        return CompletableFuture.completedFuture(List.of());
      }
      int to = Math.min(sorted.size(), from + PART);
      List<T> part = sorted.subList(from, to);
      from = to;
      return describe
          .apply(part)
          .thenApply(Listing.this::withColumns)
          .thenCompose(
              described ->
                  described.isEmpty() // all are gone: an empty part would end the list
                      ? describeNext()
                      : CompletableFuture.completedFuture(described));
    }
  }

  private List<JsonObject> withColumns(List<@Nullable JsonObject> described) {
    String columns = call.query("columns");
    return described.stream()
        .flatMap(Stream::ofNullable)
        .map(item -> columns.isEmpty() ? item : Json.select(item, columns.split(",")))
        .toList();
  }
}
