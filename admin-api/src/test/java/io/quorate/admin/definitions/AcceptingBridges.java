package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.ParameterDefinition;
import io.quorate.raftqueue.api.admin.Bridges;
import java.lang.reflect.Proxy;
import java.util.Set;

/** Takes every value as a parameter. The module node tests the real checks and bridges. */
public final class AcceptingBridges {

  public static final Bridges INSTANCE =
      (Bridges)
          Proxy.newProxyInstance(
              Bridges.class.getClassLoader(),
              new Class<?>[] {Bridges.class},
              (proxy, method, arguments) ->
                  switch (method.getName()) {
                    case "components" -> Set.of("shovel", "federation-upstream");
                    case "check" ->
                        new ParameterDefinition(
                            (String) arguments[1],
                            (String) arguments[2],
                            (String) arguments[3],
                            arguments[4],
                            "",
                            false,
                            ParameterDefinition.ANY);
                    default -> throw new UnsupportedOperationException(method.getName());
                  });

  private AcceptingBridges() {}
}
