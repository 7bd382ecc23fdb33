package io.quorate.chaos.backlog;

import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.backlog.judge.Evidence;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import java.io.IOException;
import java.util.concurrent.TimeoutException;

/** Runs the steps of an incident, and notes in the evidence why they have ended early. */
final class Attempt {

  @FunctionalInterface
  interface Steps {
    void run() throws IOException, TimeoutException, InterruptedException, AdminException;
  }

  private Attempt() {}

  /** Returns whether the steps have run to their end. */
  static boolean run(Evidence evidence, String name, Steps steps) {
    try {
      steps.run();
      return true;
    } catch (IOException | TimeoutException | ShutdownSignalException | AdminException e) {
      evidence
          .failures()
          .add("a request has failed in %s: %s, caused by %s".formatted(name, e, e.getCause()));
    } catch (AssertionError e) {
      evidence.doubts().add(name + " has stopped: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      evidence.doubts().add(name + " was interrupted");
    }
    return false;
  }
}
