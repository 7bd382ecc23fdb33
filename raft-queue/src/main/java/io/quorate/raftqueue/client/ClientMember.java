package io.quorate.raftqueue.client;

import io.quorate.link.v1.MemberState;
import io.quorate.link.v1.MemberState.Role;
import io.quorate.link.v1.Turn;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.stream.GroupMember;
import java.util.List;
import java.util.OptionalLong;

/**
 * What the node knows of a consumer's part in a group: all that a new leader needs.
 *
 * <p>Invariant: a member keeps its turn until the leader has replied to its step down or cancel.
 * These requests follow its stored offsets, which an attachment would overtake.
 *
 * <p>Guarded by the lock of the {@link ShardClient}.
 */
final class ClientMember implements DeliveryListener {
  private final GroupMember.Listener listener;
  private final MemberState.Builder state;

  /** Whether the frontend has answered the end of its turn. */
  private boolean hasAnswered;

  ClientMember(String group, int partition, GroupMember.Listener listener) {
    this.listener = listener;
    this.state = MemberState.newBuilder().setGroup(group).setPartition(partition);
  }

  MemberState toState() {
    return state.build();
  }

  void onJoined(long rank) {
    state.setRank(rank);
  }

  void onTurn(Turn turn, List<Runnable> callbacks) {
    Role role = state.getRole();
    if (turn.getChange() == Turn.Change.ACTIVATED) {
      state.setRole(Role.ACTIVE);
      hasAnswered = false;
      OptionalLong stored =
          turn.hasStoredOffset() ? OptionalLong.of(turn.getStoredOffset()) : OptionalLong.empty();
      callbacks.add(() -> listener.onActivated(stored));
    } else if (turn.getChange() == Turn.Change.RESUMED && role == Role.PAUSED) {
      state.setRole(Role.ACTIVE);
      callbacks.add(listener::onResumed);
    } else if (turn.getChange() == Turn.Change.DEACTIVATED
        && (role == Role.ACTIVE || role == Role.PAUSED)) {
      state.setRole(Role.STEPPING_DOWN);
      callbacks.add(listener::onDeactivated);
    }
  }

  void pause(List<Runnable> callbacks) {
    if (state.getRole() == Role.ACTIVE) {
      state.setRole(Role.PAUSED);
      callbacks.add(listener::onPaused);
    }
  }

  /** The frontend steps down. Returns whether the leader has to be told. */
  boolean answer() {
    boolean isFirst = state.getRole() == Role.STEPPING_DOWN && !hasAnswered;
    hasAnswered |= isFirst;
    return isFirst;
  }

  /** Whether it has stepped down, and the leader has not confirmed that. */
  boolean awaitsConfirm() {
    return state.getRole() == Role.STEPPING_DOWN && hasAnswered;
  }

  void onTurnEnded() {
    state.setRole(Role.WAITING);
  }

  @Override
  public void onDeliveries(List<Delivery> deliveries) {
    throw new IllegalStateException("a leader has sent messages to a member of a group");
  }

  @Override
  public void onQueueDeleted() {
    listener.onStreamDeleted();
  }
}
