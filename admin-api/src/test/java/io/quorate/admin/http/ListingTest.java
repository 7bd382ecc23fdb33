package io.quorate.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.quorate.admin.Json;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Rate;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ListingTest {

  @Test
  void aRangeIsThatOfAStableSort() {
    Random random = new Random(1);
    Comparator<Integer> byTens = Comparator.comparing(number -> number / 10);
    for (int round = 0; round < 200; round++) {
      List<Integer> items =
          new ArrayList<>(IntStream.range(0, random.nextInt(3_000)).boxed().toList());
      Collections.shuffle(items, random);
      int from = random.nextInt(items.size() + 1);
      int to = from + random.nextInt(items.size() - from + 1);
      assertThat(Listing.range(items, from, to, byTens))
          .isEqualTo(items.stream().sorted(byTens).toList().subList(from, to));
    }
  }

  /** To describe 100,000 queues takes longer than everything else. */
  @Test
  void onlyAPageIsDescribedWhenThereAreKeys() {
    UserDefinition user = new UserDefinition("u", null, Set.of(), Map.of(), Map.of(), 1);
    Map<String, String> query =
        Map.of("page", "2", "page_size", "3", "sort", "size", "sort_reverse", "true");
    Call call =
        new Call(
            null, user, "", Map.of(), query, Map.of(), "", new Gathering(1_000), () -> true, null);
    List<Integer> described = new ArrayList<>();
    Reply reply =
        new Listing<>(
                call,
                IntStream.range(0, 25_000).boxed().toList(),
                25_000,
                Comparator.<Integer>naturalOrder(),
                String::valueOf,
                part -> {
                  described.addAll(part);
                  return CompletableFuture.completedFuture(
                      part.stream()
                          .<@Nullable JsonObject>map(size -> Json.object("size", size))
                          .toList());
                },
                part ->
                    CompletableFuture.completedFuture(
                        part.stream().<@Nullable JsonElement>map(JsonPrimitive::new).toList()))
            .reply()
            .join();
    assertThat(reply.body()).contains("[{\"size\":24996},{\"size\":24995},{\"size\":24994}]");
    assertThat(described).hasSize(3);
  }

  @Test
  void columnsKeepTheirPlaceInObjects() {
    JsonObject item =
        Json.object("name", "q", "messages_details", Rate.of(1.5), "vhost", "/", "left", null);
    assertThat(item.has("left")).isFalse();
    assertThat(Json.select(item, "messages_details.rate", "name", "none"))
        .hasToString("{\"messages_details\":{\"rate\":1.5},\"name\":\"q\"}");
  }

  record Named(String name, String vhost) {}

  record Detailed(@Json.Inline Named named, Iterable<String> details) {}

  @Test
  void viewsAreSortedAtOnceAndDescribedInParts() {
    AtomicInteger described = new AtomicInteger();
    Iterable<String> details =
        () -> {
          described.incrementAndGet();
          return List.of("d".repeat(100)).iterator();
        };
    List<Detailed> views =
        IntStream.range(0, 10_000)
            .mapToObj(i -> new Detailed(new Named("n" + (19_999 - i), "v" + i % 2), details))
            .toList();
    UserDefinition user = new UserDefinition("u", null, Set.of(), Map.of(), Map.of(), 1);
    Call call =
        new Call(
            null,
            user,
            "",
            Map.of(),
            Map.of(),
            Map.of(),
            "",
            new Gathering(1_000),
            () -> true,
            null);

    Reply reply = Listing.of(call, views).join();
    List<JsonObject> part = Objects.requireNonNull(reply.parts()).get().join();

    assertThat(part)
        .extracting(item -> item.get("name").getAsString())
        .hasSize(500)
        .startsWith("n10001", "n10003");
    assertThat(described).hasValueLessThanOrEqualTo(600);
    assertThat(reply.heldBytes()).isBetween(2_000_000L, 4_000_000L);
  }
}
