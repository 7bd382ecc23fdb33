package io.quorate.chaos.everything.journal;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.ToNumberPolicy;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The steps of all scenarios of a run, one line of JSON for each. Thread-safe. */
public final class Journal implements AutoCloseable {
  /** The file's name in a run's folder. */
  public static final String FILE = "journal.jsonl";

  private static final Gson GSON =
      new GsonBuilder()
          .disableHtmlEscaping()
          .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
          .create();

  private final BufferedWriter out;
  private final LongSupplier clock;
  private final Map<Long, List<Step>> scenarios = new HashMap<>();

  public Journal(Path folder, LongSupplier clock) throws IOException {
    this.out = Files.newBufferedWriter(folder.resolve(FILE));
    this.clock = clock;
  }

  /** The steps of a run, by scenario. */
  public static Map<Long, List<Step>> read(Path folder) throws IOException {
    try (Stream<String> lines = Files.lines(folder.resolve(FILE))) {
      return lines
          .map(line -> GSON.fromJson(line, Step.class))
          .collect(Collectors.groupingBy(Step::scenario, TreeMap::new, Collectors.toList()));
    }
  }

  public long now() {
    return clock.getAsLong();
  }

  public synchronized void record(Step step) {
    scenarios.computeIfAbsent(step.scenario(), seed -> new ArrayList<>()).add(step);
    try {
      out.write(GSON.toJson(step) + "\n");
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public synchronized List<Step> stepsOf(long scenario) {
    return List.copyOf(scenarios.getOrDefault(scenario, List.of()));
  }

  @Override
  public synchronized void close() throws IOException {
    out.close();
  }
}
