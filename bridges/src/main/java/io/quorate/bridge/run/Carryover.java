package io.quorate.bridge.run;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.HeldMemory;
import io.quorate.bridge.Returns;
import io.quorate.bridge.StreamPlace;
import io.quorate.bridge.amqp091.RemoteSource;
import io.quorate.bridge.amqp10.StandIn;

/** What a bridge keeps through pauses and restarts on one node, while its ends stay the same. */
record Carryover(
    Returns returns,
    StreamPlace place,
    HeldMemory memory,
    RemoteSource.Prefetch prefetch,
    StandIn standIn,
    Counts counts) {

  /** The messages of the runs that have stopped. For the loop. */
  static final class Counts {
    long forwarded;
    long unroutable;
  }

  static Carryover of(Context context, BridgeSpec spec, HeldMemory memory, StandIn standIn) {
    return new Carryover(
        new Returns(),
        new StreamPlace(context, spec),
        memory,
        new RemoteSource.Prefetch(),
        standIn,
        new Counts());
  }
}
