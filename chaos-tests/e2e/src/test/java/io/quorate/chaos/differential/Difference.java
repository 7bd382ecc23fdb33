package io.quorate.chaos.differential;

import java.util.function.Predicate;

/**
 * A difference that stays. Its texts are a row of a table in the documents.
 *
 * @param rule whether a mismatch is this difference; as narrow as the texts
 * @param endsCase whether the brokers have different states afterwards, so that the later fields
 *     and steps of the case cannot be compared. A different outcome always ends a case.
 * @param isRare whether it depends on a timer of RabbitMQ, so that a run need not show it
 */
record Difference(
    String inRabbitMq,
    String inQuorate,
    String reason,
    Predicate<Mismatch> rule,
    boolean endsCase,
    boolean isRare) {

  Difference(String inRabbitMq, String inQuorate, String reason, Predicate<Mismatch> rule) {
    this(inRabbitMq, inQuorate, reason, rule, false, false);
  }

  Difference endingCase() {
    return new Difference(inRabbitMq, inQuorate, reason, rule, true, isRare);
  }

  Difference rare() {
    return new Difference(inRabbitMq, inQuorate, reason, rule, endsCase, true);
  }

  String row() {
    return "| " + inRabbitMq + " | " + inQuorate + " | " + reason + " |";
  }
}
