package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.node.config.Configuration;
import io.quorate.raftqueue.api.cluster.Membership;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The addresses are reserved for documentation, and the check connects to none. */
class AddressCheckTest {
  private static final String NODES = "cluster.nodes=1@203.0.113.1:6671,2@203.0.113.2:6671";

  private static void check(Membership stored, String... settings) throws Exception {
    Map<String, String> flags = new HashMap<>(Map.of("cluster.insecure", "true"));
    for (String setting : settings) {
      flags.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
    }
    AddressCheck.run(Configuration.load(null, Map.of(), flags), 1, stored);
  }

  @Test
  void aFounderNeedsItsOwnAddress() throws Exception {
    assertThatThrownBy(() -> check(Membership.NONE, NODES, "bind.host=203.0.113.2"))
        .hasMessageContaining("node.id is 1, but bind.host is the address of node 2");
    assertThatThrownBy(() -> check(Membership.NONE, NODES))
        .hasMessageContaining("bind.host is not set");
    for (String host : List.of("203.0.113.1", "0.0.0.0", "127.0.0.1")) {
      check(Membership.NONE, NODES, "bind.host=" + host);
    }
  }

  @Test
  void noNodeTellsALocalAddressToOtherMachines() throws Exception {
    assertThatThrownBy(() -> check(Membership.NONE, "cluster.join=203.0.113.2:6671"))
        .hasMessageContaining("cannot reach this one at 127.0.0.1");
    check(Membership.NONE, "cluster.join=127.0.0.2:6671");

    Membership stored = Membership.NONE.with(new Membership.Node(2, "203.0.113.2", 6671, ""));
    assertThatThrownBy(() -> check(stored, "bind.host=203.0.113.1"))
        .hasMessageContaining("cannot reach this one at 127.0.0.1");
    assertThatThrownBy(() -> check(stored, "bind.host=0.0.0.0", "cluster.address=0.0.0.0:6671"))
        .hasMessageContaining("cannot reach this one at 0.0.0.0");
    check(stored, "cluster.lost=2");
  }
}
