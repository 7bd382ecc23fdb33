package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.log.v1.StoredVerdict;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.Permissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log of the catalog has the same outcome with every release that replays it. */
class VerdictTest {

  /** Computed with the jars of release 0.1.0. It must never change. */
  private static final String OUTCOMES_OF_0_1_0 =
      "7142c806de474233b3c41c90fceab4c399b00d2669126a0b3b0f2e082bc50ec9";

  private static final Map<String, Object> STREAM = Map.of("x-queue-type", "stream");

  @Test
  void level1HasTheOutcomesOfRelease010() throws Exception {
    assertThat(RandomChanges.hashOfOutcomes()).isEqualTo(OUTCOMES_OF_0_1_0);
  }

  @Test
  void applyFollowsTheLoggedVerdictAndNotThePresentRules() {
    LocalCatalog catalog = at(2);
    StoredVerdict refused =
        StoredVerdict.newBuilder().setReason("OF_ANOTHER_RELEASE").setText("no").build();

    catalog.applyProposals(
        1,
        List.of(
            logged(queue("refused then", Map.of())).setVerdict(refused).build(),
            logged(queue("accepted then", Map.of("x-max-length", -1)))
                .setVerdict(StoredVerdict.getDefaultInstance())
                .build()));

    assertThat(catalog.queues())
        .extracting(q -> q.ref().id() + " " + q.name())
        .containsExactly("1 accepted then");
  }

  /** A node of release 0.1.0 has requested it just before the level rose. */
  @Test
  void aProposalWithoutAVerdictIsOfLevel1AtEveryLevel() {
    LocalCatalog catalog = at(2);

    assertThat(
            catalog.applyProposals(
                1, List.of(logged(queue("log", STREAM)).build(), logged(policy("^(?!a)")).build())))
        .allMatch(CommandResult.Refused.class::isInstance);
  }

  @Test
  void aBindingIsJudgedByTheTypeThatItsExchangeHasWhenItIsApplied() {
    LocalCatalog catalog = at(4);
    CatalogProposal bind =
        catalog.propose(
            new BindingDefinition("/", "e", false, "amq.topic", "no weight", Map.of()).toBind());
    catalog.apply(
        1,
        List.of(
            new CatalogChange.DeclareExchange(
                new ExchangeDefinition(
                    "/", "e", "x-consistent-hash", true, false, false, Map.of()))));

    assertThat(catalog.applyProposals(2, List.of(bind)).get(0).toString())
        .contains("The binding key must be an integer");
    assertThat(catalog.bindings("/")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void belowTheServedLevelsOnlyChangesOfNodesAreProposed(int level) {
    UserDefinition user =
        new UserDefinition("u", null, Set.of(), Map.of(), Map.of(), UserDefinition.NEW)
            .withTopics("/", Map.of("amq.topic", new Permissions.TopicPermissions("a", "b")));
    List<CatalogChange> changes =
        List.of(
            policy("^(?!a)"),
            new CatalogChange.PutUser(user),
            new CatalogChange.PutVhost(new VhostDefinition("v", Map.of()).withProtection(true)));

    LocalCatalog low = at(level);
    for (CatalogChange change : changes) {
      assertThatThrownBy(() -> low.propose(change))
          .hasMessageContaining("feature level")
          .matches(refusal -> RefusedException.is(refusal, RefusedException.Reason.UNAVAILABLE));
    }
    low.applyProposals(
        1,
        List.of(
            low.propose(new CatalogChange.NodeStarted(1, 1)),
            low.propose(new CatalogChange.PutMembership(low.membership().withLevel(4)))));
    assertThat(low.check(changes))
        .allMatch(effect -> effect.isChange() && effect.refusal() == null);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void anArgumentOfStreamsIsRefusedAtEveryLevel(int level) {
    assertThat(at(level).check(List.of(queue("log", Map.of("x-max-age", "1D")))))
        .singleElement()
        .satisfies(effect -> assertThat(effect.refusal()).hasMessageContaining("for streams"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void fromLevel2ARedeclarationMayDifferInWhatRabbitMqDoesNotCompare(int level) {
    LocalCatalog catalog = at(level);
    catalog.apply(
        1,
        List.of(
            queue("classic", Map.of()),
            queue("quorum", Map.of("x-queue-type", "quorum")),
            hashExchange(Map.of("hash-header", "a"))));

    List<CommandResult> results =
        catalog.apply(
            2,
            List.of(
                queue("classic", Map.of("x-consumer-timeout", 1)),
                queue("classic", Map.of("x-max-in-memory-length", 1)),
                queue("classic", Map.of("x-max-age", "1D")),
                queue("quorum", Map.of("x-queue-type", "quorum", "x-max-priority", 1)),
                queue("quorum", Map.of("x-queue-type", "quorum", "x-queue-mode", "lazy")),
                hashExchange(Map.of("hash-header", "b")),
                hashExchange(Map.of("hash-header", "a", "x-delayed-type", "topic"))));

    assertThat(results)
        .allMatch(result -> (result instanceof CommandResult.Accepted) == (level == 2));
    assertThat(catalog.queue("/", "classic").arguments()).isEmpty();
    assertThat(catalog.exchange("/", "e").arguments()).isEqualTo(Map.of("hash-header", "a"));
  }

  private static CatalogChange hashExchange(Map<String, Object> arguments) {
    return new CatalogChange.DeclareExchange(
        new ExchangeDefinition("/", "e", "x-consistent-hash", true, false, false, arguments));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void aReplicaThatReplaysTheLogHasTheStateThatTheChangesGive(int level) throws Exception {
    for (int seed = 0; seed < 100; seed++) {
      RandomChanges changes = new RandomChanges(seed);
      LocalCatalog direct = at(level);
      LocalCatalog replica = at(level);
      for (int index = 1; index <= 60; index++) {
        CatalogChange change = changes.next();
        if (!isSupported(at(4), change)) {
          continue;
        }
        CatalogProposal logged =
            CatalogProposal.parseFrom(proposeAtItsLevel(direct, change).toByteString());
        assertThat(replica.applyProposals(index, List.of(logged)))
            .as("seed %d: %s", seed, change)
            .isEqualTo(direct.apply(index, List.of(change)));
      }
      assertThat(CatalogModelTest.written(replica.capture()))
          .isEqualTo(CatalogModelTest.written(direct.capture()));
    }
  }

  /** Below level 4, this is what the release of that level has proposed. */
  static CatalogProposal proposeAtItsLevel(LocalCatalog catalog, CatalogChange change) {
    return switch (catalog.membership().level()) {
      case 1 -> logged(change).build();
      case 2, 3 ->
          logged(change)
              .setVerdict(catalog.read(state -> Validity.judge(change, state)).encode())
              .build();
      default -> catalog.propose(change);
    };
  }

  private static boolean isSupported(LocalCatalog catalog, CatalogChange change) {
    try {
      catalog.propose(change);
      return true;
    } catch (RefusedException e) {
      return false;
    }
  }

  static LocalCatalog at(int level) {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    catalog.apply(0, List.of(new CatalogChange.PutMembership(Membership.NONE.withLevel(level))));
    return catalog;
  }

  static CatalogChange queue(String name, Map<String, Object> arguments) {
    return new CatalogChange.DeclareQueue("/", name, true, false, false, null, 0, arguments);
  }

  private static CatalogChange policy(String pattern) {
    return new CatalogChange.PutPolicy(
        new PolicyDefinition("/", "p", false, pattern, "queues", 0, Map.of("max-length", 1L)));
  }

  private static CatalogProposal.Builder logged(CatalogChange change) {
    return CatalogProposal.newBuilder().setOperation(CatalogCodec.encode(change));
  }
}
