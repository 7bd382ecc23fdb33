package io.quorate.chaos.everything.judge;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A history that a test writes. Its steps follow each other, and each takes a millisecond. */
final class Planted {
  private static final long MS = 1_000_000;

  final List<Step> steps = new ArrayList<>();
  private long now;
  private int published;
  private String backup = "";

  /** Begins with the plain queue {@code sink}, and the queue {@code q} with these arguments. */
  Planted(Object... arguments) {
    then(Verb.PERMIT, "", "write", ".*")
        .then(Verb.DECLARE, "sink")
        .then(Verb.DECLARE, "q", arguments);
  }

  Planted then(Verb verb, String target, Object... details) {
    return add(Action.of(verb, target, details), List.of());
  }

  Planted add(Action action, List<Integer> messages) {
    steps.add(new Step(1, backup, action, now, now + MS, Outcome.OK, messages, ""));
    return after(2);
  }

  Planted after(int ms) {
    now += ms * MS;
    return this;
  }

  /** The next step runs at the same time as the last one. */
  Planted meanwhile() {
    return after(-2);
  }

  /** The last step had this outcome, and no messages. */
  Planted but(Outcome outcome) {
    Step last = steps.remove(steps.size() - 1);
    steps.add(new Step(1, backup, last.action(), last.start(), last.end(), outcome, List.of(), ""));
    return this;
  }

  Planted policy(Object... keys) {
    return policyOf("p", "^q$", 1, keys);
  }

  Planted policyOf(String name, String pattern, int priority, Object... keys) {
    return then(
        Verb.SET_POLICY,
        name,
        "pattern",
        pattern,
        "priority",
        priority,
        "definition",
        Action.tableOf(keys));
  }

  Planted noPolicy() {
    return then(Verb.DELETE_POLICY, "p", "pattern", "^q$");
  }

  Planted fanout(String exchange, String... targets) {
    then(Verb.DECLARE_EXCHANGE, exchange, "type", "fanout");
    Stream.of(targets).forEach(target -> then(Verb.BIND, target, "source", exchange));
    return this;
  }

  /** To a queue or an exchange. Messages get the numbers from 0 on. */
  Planted publish(String target, int count, Object... properties) {
    Map<String, Object> details = Action.tableOf(properties);
    details.putAll(Map.of("key", target, "first", published, "count", count, "bytes", 16));
    published += count;
    return add(
        new Action(Verb.PUBLISH, 0, target.startsWith(Action.EXCHANGE) ? target : "", details),
        IntStream.range(published - count, published).boxed().toList());
  }

  /** The messages of the last publish were returned or nacked instead. */
  Planted answered(Verb answer, Object... details) {
    Step publish = steps.get(steps.size() - 1);
    return but(Outcome.OK).add(publish.action().as(answer).with(details), publish.messages());
  }

  Planted take(String queue, String answer, Integer... messages) {
    return add(Action.of(Verb.TAKE, queue, "answer", answer), List.of(messages));
  }

  Planted ack(String queue, Integer... messages) {
    return take(queue, "ack", messages);
  }

  Planted peek(String queue, Integer... messages) {
    return add(Action.of(Verb.PEEK, queue), List.of(messages));
  }

  /** Restores the trash of {@code q}. */
  Planted undo(String to) {
    return then(Verb.RESTORE, "q", "to", to);
  }

  /** The drain gets these messages out of the trash of a queue. */
  Planted salvage(String queue, Integer... messages) {
    return then(Verb.SALVAGE, queue).ack(Salvage.queueFor(queue), messages);
  }

  Planted backUp() {
    return then(Verb.BACKUP, "backup");
  }

  Planted restore() {
    backup = "backup";
    return this;
  }

  /** Judges after a last look at the queues, ten seconds later. */
  Judge judge() {
    return new Judge(after(10_000).then(Verb.DRAINED, "").steps, backup);
  }

  void isAllowed() {
    assertThat(judge().breaches()).isEmpty();
  }

  void breaks(Breach.Rule rule) {
    assertThat(judge().breaches()).map(Breach::rule).containsOnly(rule);
  }

  void isForbidden() {
    assertThat(judge().breaches()).isNotEmpty();
  }
}
