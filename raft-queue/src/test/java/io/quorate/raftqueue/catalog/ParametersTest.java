package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ParametersTest {

  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private long index;

  private boolean apply(CatalogChange change) {
    return catalog.applyProposals(index++, List.of(catalog.propose(change))).get(0)
        instanceof CommandResult.Accepted;
  }

  @Test
  void a_cluster_with_a_node_of_the_first_release_refuses_parameters() {
    var parameter = new ParameterDefinition("/", "shovel", "s", Map.of(), "", false, 0);
    assertThatThrownBy(() -> VerdictTest.at(1).propose(new CatalogChange.PutParameter(parameter)))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("feature level");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void random_changes_follow_a_map_through_log_and_snapshots(long seed) throws IOException {
    Random random = new Random(seed);
    apply(new CatalogChange.PutMembership(Membership.NONE.withLevel(Release.LOWEST_SERVED_LEVEL)));
    Map<String, ParameterDefinition> model = new HashMap<>();
    for (int i = 0; i < 500; i++) {
      String vhost = List.of("", "/", "v").get(random.nextInt(3));
      String name = "n" + random.nextInt(2);
      ParameterDefinition old = model.get(vhost + name);
      long current = old == null ? ParameterDefinition.NEW : old.revision();
      long revision = List.of(ParameterDefinition.ANY, current, current + 1).get(random.nextInt(3));
      boolean matches = revision != current + 1;
      int choice = random.nextInt(12);
      if (choice < 7) {
        Object value =
            random.nextBoolean() ? Map.of("a", List.of(i % 2)) : List.of(Map.of("b", 1L));
        var put = new ParameterDefinition(vhost, "c", name, value, "u", i % 3 == 0, revision);
        boolean isSame = put.withRevision(current).equals(old);
        boolean hasVhost = vhost.isEmpty() || catalog.vhost(vhost) != null;
        assertThat(apply(new CatalogChange.PutParameter(put)))
            .isEqualTo(hasVhost && (matches || isSame));
        if (hasVhost && matches && !isSame) {
          model.put(vhost + name, put.withRevision(index - 1));
        }
      } else if (choice < 9) {
        assertThat(apply(new CatalogChange.DeleteParameter(vhost, "c", name, revision)))
            .isEqualTo(matches || old == null);
        if (matches) {
          model.remove(vhost + name);
        }
      } else if (choice == 9 && catalog.vhost("v") == null) {
        apply(new CatalogChange.PutVhost(new VhostDefinition("v", Map.of())));
      } else if (choice == 10) {
        apply(new CatalogChange.DeleteVhost("v"));
        model.values().removeIf(one -> one.vhost().equals("v"));
      } else {
        byte[] bytes = CatalogModelTest.written(catalog.capture());
        catalog.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(bytes)));
      }
      assertThat(catalog.parameters()).containsExactlyInAnyOrderElementsOf(model.values());
    }
  }
}
