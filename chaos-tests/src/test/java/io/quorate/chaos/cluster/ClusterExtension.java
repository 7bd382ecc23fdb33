package io.quorate.chaos.cluster;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives test classes the one cluster that they share as a parameter. Before each class all nodes
 * are made ready. After each class an error or a stack trace in a node's log fails the class. The
 * logs of a class that fails are kept in {@code target/e2e-logs}.
 */
public final class ClusterExtension
    implements BeforeAllCallback, AfterTestExecutionCallback, AfterAllCallback, ParameterResolver {

  /** Marks a test class that uses the shared cluster. */
  @Target(ElementType.TYPE)
  @Retention(RetentionPolicy.RUNTIME)
  @ExtendWith(ClusterExtension.class)
  public @interface OnSharedCluster {}

  private static @Nullable Cluster shared;
  private static @Nullable NodeLogs logs;

  private static synchronized Cluster shared() {
    if (shared == null) {
      // The webhook of the manual posts to this address, which no node has.
      shared = Cluster.start(ClusterOptions.named("shared").with("bridge.allow", "127.0.0.1"));
      logs = NodeLogs.of(shared);
    }
    return shared;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    shared().heal();
    logs.errors(); // what was before is forgotten
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    if (context.getExecutionException().isPresent()) {
      shared().keepLogs(context.getRequiredTestClass().getSimpleName());
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    assertClean(shared(), logs, context.getRequiredTestClass().getSimpleName());
  }

  /** Fails if a node of a cluster has ever logged an error or a stack trace. */
  public static void assertClean(Cluster cluster, String test) {
    assertClean(cluster, NodeLogs.of(cluster), test);
  }

  private static void assertClean(Cluster cluster, NodeLogs logs, String test) {
    List<String> errors = logs.errors();
    if (!errors.isEmpty()) {
      throw new AssertionError(
          errors.size()
              + " errors or stack trace lines in the nodes' logs, kept in "
              + cluster.keepLogs(test)
              + ":\n"
              + String.join("\n", errors.subList(0, Math.min(15, errors.size()))));
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Cluster.class;
  }

  @Override
  public Cluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return shared();
  }
}
