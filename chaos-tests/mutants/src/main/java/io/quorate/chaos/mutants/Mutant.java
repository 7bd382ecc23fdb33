package io.quorate.chaos.mutants;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import java.io.File;
import java.util.Locale;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.implementation.bytecode.assign.Assigner;

/**
 * Defects that a node can be given. Most change classes whose names stay: generated ones, and those
 * of Ratis. Most defects of queues are mutations of the simulation in {@code raft-queue}.
 */
enum Mutant {
  FLAG_DROPPED(
      "deliveries are never flagged redelivered",
      "io.quorate.amqp.protocol.method.BasicDeliver",
      Advice.to(ClearFlag.class).on(isConstructor())),

  UNSAFE_FLUSH(
      "the Raft log is written, but only the beginning of a segment is forced to disk",
      "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream",
      Advice.to(SkipForce.class).on(named("writeBuffer"))),

  VOTE_FORGOTTEN(
      "terms and votes are stored at the first start and never again",
      "org.apache.ratis.server.storage.RaftStorageMetadataFileImpl",
      Advice.to(SkipWrite.class).on(named("atomicWrite").and(takesArguments(2)))),

  PURGE_THROWS(
      "a purge throws an exception when it is applied",
      "io.quorate.log.v1.Purge",
      Advice.to(Throw.class).on(named("getUpToPosition"))),

  RESTORED_TWICE(
      "a restore repeats every second step, and the target does not recognize the messages",
      "io.quorate.log.v1.TrashChange$Builder io.quorate.log.v1.TrashRestore",
      new AsmVisitorWrapper.Compound(
          Advice.to(ForgetProgress.class).on(named("setRestoredUpTo")),
          Advice.to(RenameProducer.class).on(named("getProducer")))),

  TRASH_KEPT(
      "the trash seems to take no space, so it stays through a disk alarm",
      "io.quorate.log.v1.TrashSummary",
      Advice.to(ReturnZero.class).on(named("getDiskBytes"))),

  CAPS_FORGOTTEN(
      "a new leader counts towards the cap of a tenant only what it has delivered itself",
      "io.quorate.raftqueue.queue.leader.messages.QueueLanes",
      Advice.to(SkipUnlessDelivered.class).on(named("onTaken")));

  final String defect;

  /** Their names have spaces between them. */
  final String changedClasses;

  final AsmVisitorWrapper change;

  Mutant(String defect, String changedClasses, AsmVisitorWrapper change) {
    this.defect = defect;
    this.changedClasses = changedClasses;
    this.change = change;
  }

  /**
   * The mutant with a name, such as {@code flag-dropped}.
   *
   * @throws IllegalArgumentException if there is none
   */
  static Mutant byName(String name) {
    return valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** The third field is false. */
  static final class ClearFlag {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 2, readOnly = false) boolean redelivered) {
      redelivered = false;
    }
  }

  /** The founding of the cluster stays: without it no node returns, and a run has no verdict. */
  static final class SkipForce {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("position") long position,
        @Advice.FieldValue(value = "forced", readOnly = false) boolean forced) {
      forced |= position > 64 << 10;
    }
  }

  /** A system property remembers the turn, because the changed class can get no field. */
  static final class ForgetProgress {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 0, readOnly = false) long position) {
      if (System.clearProperty("mutant.forgot") == null) {
        System.setProperty("mutant.forgot", "true");
        position = 0;
      }
    }
  }

  /** Each call returns another name. */
  static final class RenameProducer {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) String producer) {
      producer = Long.toHexString(System.nanoTime());
    }
  }

  /** The method does nothing unless a delivery calls it. */
  static final class SkipUnlessDelivered {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter() {
      return !Thread.currentThread().getStackTrace()[2].getMethodName().equals("onDelivered");
    }
  }

  /** The method returns 0. */
  static final class ReturnZero {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) long value) {
      value = 0;
    }
  }

  /** The method fails. */
  static final class Throw {
    @Advice.OnMethodEnter
    @SuppressWarnings("DoNotCallSuggester") // it is copied into the method, and never called
    static void enter(@Advice.Origin String method) {
      throw new IllegalStateException(method);
    }
  }

  /** A file that exists already is not written. */
  static final class SkipWrite {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.Argument(1) File file) {
      return file.exists();
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean skipped,
        @Advice.Argument(value = 0, typing = Assigner.Typing.DYNAMIC) Object metadata,
        @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object written) {
      if (skipped) {
        written = metadata;
      }
    }
  }
}
