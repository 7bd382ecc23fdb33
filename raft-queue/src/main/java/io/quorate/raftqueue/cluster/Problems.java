package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.Problem;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Collects the problems that the mechanisms of this node find. Thread-safe. */
final class Problems {

  private final List<Problem.Source> sources = new CopyOnWriteArrayList<>();

  void add(Problem.Source source) {
    sources.add(source);
  }

  List<Problem> all() {
    return sources.stream().flatMap(source -> source.problems().stream()).toList();
  }
}
