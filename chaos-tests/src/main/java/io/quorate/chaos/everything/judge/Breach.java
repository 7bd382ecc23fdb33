package io.quorate.chaos.everything.judge;

/**
 * Something that no rule allows.
 *
 * @param rule a guess from the features that the message has met; the story has the facts
 * @param messages how many messages of the scenario have this problem
 * @param story the steps that concern one of them
 */
public record Breach(Rule rule, String problem, int messages, String story) {
  /** The promises about removing messages. */
  public enum Rule {
    CURRENT_CATALOG("nothing is dropped or confirmed on an old catalog"),
    OWED_LETTERS("what a queue owes outlives the queue and the policy"),
    OWN_WORK("the broker's own work costs the user nothing"),
    STATE_FOLLOWS_RULE("state follows its rule"),
    NOTHING_UNASKED("what no explicit rule removes can be restored"),
    EXACT_RESTORE("the trash returns each message once, in order"),
    WHOLE_BACKUP("a backup has every message");

    private final String text;

    Rule(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }
}
