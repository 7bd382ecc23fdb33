package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.ChangeQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.ExtraRoom;
import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The entry that gives a queue other arguments. */
class QueueChangesTest {

  private static final String SHOP = "shop";
  private static final String LENGTH = "x-max-length";

  private LocalCatalog catalog = VerdictTest.at(5);

  /** Gets each entry too, and is replaced by its own snapshot now and then. */
  private final LocalCatalog replica = VerdictTest.at(5);

  /** Returns the refusal, or nothing. */
  private String make(CatalogChange change) {
    try {
      return apply(catalog.trashLabels().complete(catalog.propose(change), change, "alice"));
    } catch (RefusedException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private String apply(CatalogProposal proposal) {
    long index = catalog.appliedIndex() + 1;
    replica.applyProposals(index, List.of(proposal));
    return catalog.applyProposals(index, List.of(proposal)).get(0)
            instanceof CommandResult.Refused refused
        ? refused.text()
        : "";
  }

  private String declare(String vhost, String name, Map<String, Object> arguments) {
    return make(new DeclareQueue(vhost, name, true, false, false, null, 0, arguments));
  }

  private String declare(String name, Map<String, Object> arguments) {
    return declare("/", name, arguments);
  }

  private String change(String name, Map<String, Object> arguments) {
    return make(ChangeQueue.of(catalog.queue("/", name), arguments, false));
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 20);
  }

  private static Map<String, Object> draw(Random random) {
    Map<String, Object> arguments = new HashMap<>();
    if (random.nextBoolean()) {
      arguments.put(LENGTH, 1L + random.nextInt(2));
    }
    if (random.nextBoolean()) {
      arguments.put("x-dead-letter-exchange", "dead");
    }
    return arguments;
  }

  /** Clients choose the width of an integer, and may name the default type. */
  private static Map<String, Object> inAnyForm(Map<String, Object> arguments, Random random) {
    Map<String, Object> form = new HashMap<>(arguments);
    if (random.nextBoolean()) {
      form.computeIfPresent(LENGTH, (name, value) -> ((Long) value).intValue());
      form.put("x-queue-type", "classic");
    }
    return form;
  }

  /** What the queue has to accept. */
  private static final class Expected {
    Map<String, Object> declared = Map.of();
    Map<String, Object> present = Map.of();
    @Nullable Map<String, Object> previous;

    /** Whether a change that was made from these arguments succeeds. */
    boolean change(Map<String, Object> from, Map<String, Object> to, boolean isStrict) {
      if (!present.equals(from) && !present.equals(to)) {
        return false;
      }
      previous = isStrict ? null : present.equals(to) ? previous : present;
      present = to;
      return true;
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aQueueAcceptsItsPresentAndItsPreviousArguments(long seed) throws IOException {
    Random random = new Random(seed);
    catalog.trashLabels().enable(() -> 1);
    make(new CatalogChange.PutVhost(new VhostDefinition(SHOP, Map.of())));
    declare(SHOP, "q", Map.of());
    Expected expected = new Expected();
    for (int step = 0; step < 150; step++) {
      switch (random.nextInt(12)) {
        case 0 ->
            replica.restore(
                CatalogSnapshot.readFrom(
                    new ByteArrayInputStream(CatalogModelTest.written(replica.capture()))));
        case 1 -> {
          make(new CatalogChange.DeleteVhost(SHOP));
          long number = catalog.read(state -> state.trash().lastNumber());
          assertThat(make(new CatalogChange.RestoreVhost(number))).isEmpty();
          expected.declared = expected.present; // it is a new queue without messages
        }
        case 2, 3, 4, 5 -> changeAtOnce(1 + random.nextInt(2), expected, random);
        default -> {
          Map<String, Object> arguments = draw(random);
          assertThat(declare(SHOP, "q", inAnyForm(arguments, random)).isEmpty())
              .isEqualTo(arguments.equals(expected.present) || arguments.equals(expected.previous));
        }
      }
      QueueDefinition queue = catalog.queue(SHOP, "q");
      assertThat(catalog.settings(queue)).isEqualTo(settingsOf(expected.present));
      assertThat(DropLimits.ofDeclaration(queue))
          .isEqualTo(DropLimits.of(settingsOf(expected.declared)));
      assertThat(replica.queues()).isEqualTo(catalog.queues());
      assertThat(replica.read(CatalogState::memory)).isEqualTo(catalog.read(CatalogState::memory));
    }
  }

  private static QueueSettings settingsOf(Map<String, Object> arguments) {
    return QueueSettings.of(arguments, Map.of(), Map.of());
  }

  /** All are proposed before the first is applied, as by several nodes. */
  private void changeAtOnce(int count, Expected expected, Random random) {
    QueueDefinition queue = catalog.queue(SHOP, "q");
    Map<String, Object> from = expected.present;
    List<ChangeQueue> changes =
        LongStream.range(0, count)
            .mapToObj(i -> ChangeQueue.of(queue, draw(random), random.nextInt(5) == 0))
            .toList();
    List<CatalogProposal> proposals =
        changes.stream()
            .map(one -> ChangeQueue.of(queue, inAnyForm(one.to(), random), one.isStrict()))
            .map(catalog::propose)
            .toList();
    for (int i = 0; i < count; i++) {
      assertThat(apply(proposals.get(i)).isEmpty())
          .isEqualTo(expected.change(from, changes.get(i).to(), changes.get(i).isStrict()));
    }
  }

  @Test
  void whoHoldsAnOlderDefinitionGetsTheNewSettings() {
    declare("q", Map.of(LENGTH, 1));
    QueueDefinition older = catalog.queue("/", "q");
    Object version = catalog.settingsVersion();

    change("q", Map.of(LENGTH, 2));

    assertThat(catalog.settingsVersion()).isNotSameAs(version);
    assertThat(catalog.settings(older).maxLength()).isEqualTo(2);
  }

  @Test
  void aChangeDoesNotCostALargeQueueItsArgumentsInTheTrash() {
    String note = "x".repeat(200_000);
    declare("q", Map.of("note", note));
    assertThat(change("q", Map.of("note", note, LENGTH, 1))).isEmpty();
    QueueDefinition queue = catalog.queue("/", "q");

    TrashLabel label = catalog.read(state -> Tombstones.labelOfMessages(queue, state));

    assertThat(DefinitionCodec.decode(label.getQueue()).arguments())
        .containsOnlyKeys("note", LENGTH);
  }

  @Test
  void anotherFormOfAValueIsNoChange() {
    String multiplier = QueueArgument.RETRY_MULTIPLIER.label();
    Map<String, Object> from = Map.of(multiplier, 1.5, LENGTH, 1, "x-expires", 5);
    Map<String, Object> to = Map.of(multiplier, "1.5", LENGTH, 1L, "x-queue-type", "classic");

    assertThat(new ChangeQueue(1, from, to, false).changedNames()).containsExactly("x-expires");
  }

  @Test
  void aFullCatalogRefusesOnlyAChangeThatAddsToTheArguments() {
    catalog = new LocalCatalog(queue -> {}, 1);
    catalog.apply(0, List.of(new CatalogChange.PutMembership(Membership.NONE.withLevel(5))));
    catalog.apply(1, List.of(VerdictTest.queue("q", Map.of(LENGTH, 1))));
    QueueDefinition queue = catalog.queue("/", "q");
    ChangeQueue adding = ChangeQueue.of(queue, Map.of(LENGTH, 1, "x-expires", 5), false);
    ChangeQueue removing = ChangeQueue.of(queue, Map.of(), false);

    assertThat(catalog.check(List.of(adding)).get(0).refusal()).hasMessageContaining("is full");
    assertThat(make(adding)).contains("is full");
    assertThat(catalog.check(List.of(removing)).get(0).refusal()).isNull();
    assertThat(make(removing)).isEmpty();
  }

  @Test
  void theBrokersOwnArgumentsUndoNoChange() {
    declare("q", Map.of("x-expires", 5));
    long id = catalog.queue("/", "q").ref().id();
    CatalogProposal late =
        catalog.propose(new CatalogChange.PutQueueArguments(id, Map.of("x-expires", 5, "own", 1)));
    change("q", Map.of(LENGTH, 2));

    assertThat(apply(late)).isEmpty();
    assertThat(catalog.queue("/", "q").arguments()).isEqualTo(Map.of(LENGTH, 2, "own", 1));
  }

  @Test
  void belowLevel5NothingEntersTheLog() {
    catalog = VerdictTest.at(4);
    make(new DeclareQueue("/", "q", true, false, false, null, 0, Map.of(), Map.of(LENGTH, 1)));
    long index = catalog.appliedIndex();

    assertThat(change("q", Map.of(LENGTH, 1))).contains("level 5", "quorate cluster upgrade");
    assertThat(catalog.appliedIndex()).isEqualTo(index);
    assertThat(declare("q", Map.of(LENGTH, 1))).endsWith("but current is none");
  }

  @Test
  void whatCannotChangeIsRefusedByName() {
    catalog.checkTransformations(text -> "unknown step");
    declare("q", Map.of("x-max-priority", 3));
    Map.<Map<String, Object>, String>of(
            Map.of("mine", 1), "mine, x-max-priority cannot change",
            Map.of("x-max-priority", 3, "x-queue-type", "quorum"), "x-queue-type cannot change",
            Map.of("x-max-priority", 3, LENGTH, -1), "invalid arg 'x-max-length'",
            Map.of("x-max-priority", 3, "x-max-age", "1D"), "it is for streams",
            Map.of("x-max-priority", 3, "x-transform", "x"), "unknown step",
            Map.of("x-max-priority", 3, "x-dead-letter-routing-key", "k"), "no_dlx_defined")
        .forEach((arguments, text) -> assertThat(change("q", arguments)).contains(text));
    assertThat(catalog.queue("/", "q").former()).isNull();
  }

  @Test
  void queuesWhoseArgumentsBelongToOthersRefuseIt() {
    make(new DeclareQueue("/", "own", false, true, false, "me", -2, Map.of()));
    declare("mqtt-subscription-aqos1", Map.of());
    declare("mqtt.retained", Map.of("x-last-value", true));
    declare("transit", TransitQueue.arguments("q"));
    declare("widened", new ExtraRoom(5, 0).into(Map.of()));
    declare("almost", Map.of(TransitQueue.OF, "q"));
    Map.of(
            "own", "exclusive",
            "mqtt-subscription-aqos1", "use a policy",
            "mqtt.retained", "the broker itself",
            "transit", "the broker itself",
            "widened", "migration")
        .forEach((name, text) -> assertThat(change(name, Map.of(LENGTH, 1))).contains(text));
    assertThat(change("almost", TransitQueue.arguments("q"))).contains("it would be a queue of");
  }

  @Test
  void aQueueThatIsBeingMigratedRefusesIt() {
    declare("q", Map.of());
    for (MigrationParameter.Phase phase : MigrationParameter.Phase.values()) {
      Object value =
          Map.of(MigrationParameter.PHASE, phase.name(), MigrationParameter.VHOSTS, List.of("/"));
      String name = Migrations.COMPONENT;
      make(
          new CatalogChange.PutParameter(
              new ParameterDefinition("", name, name, value, "", false, ParameterDefinition.ANY)));
      assertThat(change("q", Map.of(LENGTH, 1)))
          .isEqualTo(
              phase.isOver() ? "" : "cannot change queue 'q' in vhost '/': it is being migrated");
    }
  }

  @Test
  void aChangeDoesNotReachALaterQueueOfTheSameName() {
    declare("q", Map.of());
    QueueDefinition first = catalog.queue("/", "q");
    CatalogProposal late = catalog.propose(ChangeQueue.of(first, Map.of(LENGTH, 1), false));
    make(new CatalogChange.DeleteQueue(first.ref().id()));
    declare("q", Map.of());

    assertThat(apply(late)).contains("deleted");
    assertThat(catalog.queue("/", "q").arguments()).isEmpty();
  }

  @Test
  void aRefusedDeclarationNamesTheCommandThatLetsItPass() {
    make(new CatalogChange.PutVhost(new VhostDefinition("my shop", Map.of())));
    declare("q", Map.of(LENGTH, 5, "x-expires", 9, "mine", 1));
    declare("my shop", "-it's $(x)", Map.of());

    assertThat(declare("q", Map.of("x-expires", 9L, "x-dead-letter-exchange", "7")))
        .isEqualTo(
            "inequivalent arg 'x-dead-letter-exchange' for queue 'q' in vhost '/': received the"
                + " value '7' of type 'longstr' but current is none; run: quorate queue change q"
                + " --text-argument x-dead-letter-exchange=7 --remove-argument x-max-length");
    assertThat(declare("my shop", "-it's $(x)", Map.of("x-dead-letter-exchange", "")))
        .endsWith(
            "; run: quorate queue change --vhost='my shop' --argument x-dead-letter-exchange=''"
                + " -- '-it'\\''s $(x)'");
  }

  @Test
  void noCommandIsNamedThatWouldNotHelp() {
    declare("q", Map.of());
    declare("line\nfeed", Map.of());
    List<String> refusals =
        List.of(
            declare("q", Map.of(LENGTH, 1, "x-single-active-consumer", true)),
            declare("q", Map.of(LENGTH, 1, "x-queue-type", "quorum")),
            declare("q", Map.of(LENGTH, -1)),
            declare("q", Map.of(LENGTH, Long.MAX_VALUE)),
            declare("q", Map.of("x-max-delivery-rate", 0.5)),
            declare("line\nfeed", Map.of(LENGTH, 1)),
            make(new DeclareQueue("/", "q", true, false, true, null, 0, Map.of(LENGTH, 1))));

    assertThat(refusals)
        .allMatch(text -> text.startsWith("inequivalent arg") && !text.contains("quorate"));
  }
}
