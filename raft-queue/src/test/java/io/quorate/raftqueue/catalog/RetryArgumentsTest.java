package io.quorate.raftqueue.catalog;

import static io.quorate.raftqueue.catalog.VerdictTest.at;
import static io.quorate.raftqueue.catalog.VerdictTest.queue;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.log.v1.StoredVerdict;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RetryPauses;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The multiplier and the jitter of retries, which release 0.4.0 stores without a meaning. */
class RetryArgumentsTest {
  private static final String MULTIPLIER = "x-delayed-retry-multiplier";

  @ParameterizedTest
  @ValueSource(strings = {"delayed-retry-multiplier", "delayed-retry-jitter"})
  void theyWaitForLevel5(String key) {
    for (CatalogChange change : List.of(queue("jobs", Map.of("x-" + key, 1)), policy(key, 1L))) {
      assertThat(refusal(at(4), change)).contains(key, "quorate cluster upgrade");
      assertThat(refusal(at(5), change)).isEmpty();
    }
  }

  @Test
  void fromLevel5TheRetryTypeOfAnOperatorPolicyWins() {
    Map<String, Object> keys = Map.of("delayed-retry-type", "disabled");
    CatalogChange change =
        new CatalogChange.PutPolicy(new PolicyDefinition("/", "p", true, ".*", "queues", 0, keys));
    Map<String, Object> policy = Map.of("delayed-retry-type", "all", "delayed-retry-min", 5L);

    assertThat(refusal(at(4), change)).contains("delayed-retry-type", "quorate cluster upgrade");
    assertThat(refusal(at(5), change)).isEmpty();
    assertThat(QueueSettings.of(Map.of(), policy, Map.of()).retryPauses().minMs()).isEqualTo(5);
    assertThat(QueueSettings.of(Map.of(), policy, keys).retryPauses()).isEqualTo(RetryPauses.NONE);
  }

  @Test
  void aPolicyWithAnInvalidValueIsRefused() {
    assertThat(refusal(at(5), policy("delayed-retry-multiplier", 0.5)))
        .contains("expected a number from 1 to 1000");
    assertThat(refusal(at(5), policy("delayed-retry-jitter", "much")))
        .contains("expected a number from 0 to 1");
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void aQueueOfRelease040CanBeDeclaredAgainWhateverItsValue(int level) {
    CatalogChange declaration = queue("jobs", Map.of(MULTIPLIER, "twice"));

    assertThat(refusal(withStored(level, declaration), declaration)).isEmpty();
  }

  @Test
  void fromLevel5ARedeclarationNeedsTheSameNumberInAnyForm() {
    CatalogChange stored = queue("jobs", Map.of(MULTIPLIER, 2));
    CatalogChange other = queue("jobs", Map.of(MULTIPLIER, 3));

    assertThat(refusal(withStored(4, stored), other)).isEmpty();
    assertThat(refusal(withStored(5, stored), other)).contains("inequivalent arg");
    for (Object same : List.of(2L, 2.0, 2f, "2", new BigDecimal("2.0"))) {
      assertThat(refusal(withStored(5, stored), queue("jobs", Map.of(MULTIPLIER, same)))).isEmpty();
    }
  }

  private static LocalCatalog withStored(int level, CatalogChange declaration) {
    LocalCatalog catalog = at(level);
    CatalogProposal accepted =
        CatalogProposal.newBuilder()
            .setOperation(CatalogCodec.encode(declaration))
            .setVerdict(StoredVerdict.getDefaultInstance())
            .build();
    catalog.applyProposals(1, List.of(accepted));
    return catalog;
  }

  /** Empty if the change is accepted. */
  private static String refusal(LocalCatalog catalog, CatalogChange change) {
    CommandResult result = catalog.applyProposals(2, List.of(catalog.propose(change))).get(0);
    return result instanceof CommandResult.Refused refused ? refused.text() : "";
  }

  private static CatalogChange policy(String key, Object value) {
    return new CatalogChange.PutPolicy(
        new PolicyDefinition("/", "p", false, ".*", "queues", 0, Map.of(key, value)));
  }
}
