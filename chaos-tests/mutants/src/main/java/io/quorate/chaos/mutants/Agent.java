package io.quorate.chaos.mutants;

import java.lang.instrument.Instrumentation;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.agent.builder.AgentBuilder.InitializationStrategy;
import net.bytebuddy.agent.builder.AgentBuilder.TypeStrategy;
import net.bytebuddy.matcher.ElementMatchers;
import net.bytebuddy.utility.JavaModule;

/** {@code -javaagent:mutants.jar=NAME} gives a node the defect of that {@link Mutant}. */
public final class Agent {

  private Agent() {}

  /** Called by the JVM before the node's own main. */
  public static void premain(String name, Instrumentation instrumentation) {
    Mutant mutant = Mutant.byName(name);
    new AgentBuilder.Default()
        .with(TypeStrategy.Default.DECORATE)
        .with(InitializationStrategy.NoOp.INSTANCE)
        .disableClassFormatChanges()
        .with(new ErrorListener())
        .type(ElementMatchers.namedOneOf(mutant.changedClasses.split(" ")))
        .transform((type, description, loader, module, domain) -> type.visit(mutant.change))
        .installOn(instrumentation);
    System.err.println("mutant " + name + ": " + mutant.defect);
  }

  /** A node that cannot be changed ends, so that no test runs without the defect. */
  private static final class ErrorListener extends AgentBuilder.Listener.Adapter {
    @Override
    public void onError(
        String type, ClassLoader loader, JavaModule module, boolean loaded, Throwable failure) {
      System.err.println("cannot change " + type + ": " + failure);
      Runtime.getRuntime().halt(70);
    }
  }
}
