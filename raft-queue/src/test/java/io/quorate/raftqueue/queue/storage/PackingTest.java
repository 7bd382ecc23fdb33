package io.quorate.raftqueue.queue.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The compact forms of what a paged chunk keeps in memory. */
class PackingTest {
  @Test
  void slotNumbersKeepAnyValues() {
    Random random = new Random(76);
    for (int round = 0; round < 500; round++) {
      long centre = round % 5 == 0 ? Long.MAX_VALUE : random.nextLong() >> random.nextInt(64);
      int shift = random.nextInt(64);
      long[] model = new long[Chunk.SIZE];
      SlotNumbers numbers = new SlotNumbers();
      for (int step = 0; step < 300; step++) {
        int slot = random.nextInt(Chunk.SIZE);
        model[slot] = random.nextInt(8) == 0 ? 0 : centre + (random.nextLong() >> shift);
        numbers.set(slot, model[slot]);
      }
      SlotNumbers copy = numbers.copy();
      numbers.set(0, model[0] + 1);

      assertThat(IntStream.range(0, Chunk.SIZE).mapToLong(copy::get).toArray()).isEqualTo(model);
    }
  }

  @Test
  void placesSurviveTheirEncoding() {
    Random random = new Random(76);
    for (int round = 0; round < 300; round++) {
      Places<Integer> places = new Places<>();
      int pages = 1 + random.nextInt(Chunk.SIZE);
      for (int slot = random.nextInt(Chunk.SIZE); slot >= 0; slot -= 1 + random.nextInt(3)) {
        places.put(slot, random.nextInt(pages), random.nextInt(Chunk.SIZE));
      }

      assertThat(describe(Places.decode(places.pages(), places.encode())))
          .isEqualTo(describe(places));
    }
  }

  private static List<String> describe(Places<Integer> places) {
    return IntStream.range(0, places.end())
        .mapToObj(slot -> places.page(slot) + ":" + places.recordSlot(slot))
        .toList();
  }

  /** Snapshots have these bytes: 011 1, 1 1, 010, and 011 00101. */
  @Test
  void theEncodingOfPlacesStays() {
    Places<String> places = new Places<>();
    places.put(0, "page", 0);
    places.put(1, "page", 1);
    places.put(3, "page", 4);

    assertThat(HexFormat.of().formatHex(places.encode())).isEqualTo("be4c01");
  }
}
