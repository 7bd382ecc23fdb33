package io.quorate.chaos.everything.journal;

/** What a client knows of the effect of its request. */
public enum Outcome {
  /** It took effect before the step ended. */
  OK,
  /** The broker refused it. A command on many messages may have handled some. */
  REFUSED,
  /** It may take effect at any later time, or never. */
  UNKNOWN,
  /** It ran beside a backup, which may or may not have its effect. */
  BESIDE_BACKUP
}
