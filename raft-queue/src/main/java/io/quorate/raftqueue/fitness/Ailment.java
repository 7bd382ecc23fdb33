package io.quorate.raftqueue.fitness;

/** What makes a node unfit. */
public enum Ailment {
  /** A forced write does not finish. */
  HANGING_DISK("its disk hangs"),

  /** The event loop of a shard that the node leads does not reach a waiting task. */
  STALLED_LOOP("the event loop of a shard stalls"),

  /** The process stands still again and again. */
  PAUSES("its process pauses again and again"),

  /** The disk alarm is on. */
  LOW_DISK("it is low on disk");

  private final String description;

  Ailment(String description) {
    this.description = description;
  }

  /** A clause about the node, for the operator. */
  public String description() {
    return description;
  }
}
