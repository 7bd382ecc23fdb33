package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.admin.service.QueueRepairs;
import io.quorate.admin.service.diagnosis.AuditLine;
import io.quorate.admin.service.map.FlowMap;
import io.quorate.admin.service.stories.Story;
import io.quorate.admin.service.trash.TrashOperations;
import io.quorate.admin.v1.BackupResponse;
import io.quorate.admin.v1.Binding;
import io.quorate.admin.v1.Bridge;
import io.quorate.admin.v1.Exchange;
import io.quorate.admin.v1.FindMessagesResponse;
import io.quorate.admin.v1.FlowClient;
import io.quorate.admin.v1.GetMapResponse;
import io.quorate.admin.v1.ImportCounts;
import io.quorate.admin.v1.ImportProgress;
import io.quorate.admin.v1.ListAuditResponse;
import io.quorate.admin.v1.ListFlowsResponse;
import io.quorate.admin.v1.MigrationTally;
import io.quorate.admin.v1.Parameter;
import io.quorate.admin.v1.Policy;
import io.quorate.admin.v1.RepairMessagesResponse;
import io.quorate.admin.v1.RestoreTrashEntryResponse;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.problems.ExplainedSetting;
import io.quorate.raftqueue.api.problems.PolicyReach;
import io.quorate.raftqueue.api.problems.UnusedSetting;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.UnroutableKeys;
import io.quorate.raftqueue.api.stream.StreamStats;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ProtosTest {

  /**
   * @param others the fields that the product sets itself
   */
  record Pair(Class<? extends Record> source, Message.Builder message, List<String> others) {}

  private static Pair pair(
      Class<? extends Record> source, Message.Builder message, String... others) {
    return new Pair(source, message, List.of(others));
  }

  /** The records that the product copies, each with its message. */
  static Stream<Pair> pairs() {
    return Stream.of(
        pair(AuditLine.class, ListAuditResponse.Line.newBuilder()),
        pair(Backup.Part.class, BackupResponse.newBuilder()),
        pair(Bridges.Status.class, Bridge.newBuilder(), "node", "remaining"),
        pair(Client.class, FlowClient.newBuilder(), "text", "node"),
        pair(Definitions.Progress.class, ImportProgress.newBuilder()),
        pair(ExchangeDefinition.class, Exchange.newBuilder(), "policy"),
        pair(ExplainedSetting.class, io.quorate.admin.v1.ExplainedSetting.newBuilder()),
        pair(FlowMap.class, GetMapResponse.newBuilder(), "incomplete"),
        pair(ImportReport.Counts.class, ImportCounts.newBuilder(), "kind"),
        pair(Migrations.Tally.class, MigrationTally.newBuilder()),
        pair(ParameterDefinition.class, Parameter.newBuilder()),
        pair(PolicyDefinition.class, Policy.newBuilder(), "settings"),
        pair(PolicyReach.Summary.class, io.quorate.admin.v1.PolicyReach.newBuilder()),
        pair(QueueRepairs.RepairView.class, RepairMessagesResponse.newBuilder()),
        pair(Story.Stories.class, FindMessagesResponse.newBuilder(), "incomplete"),
        pair(StreamStats.class, io.quorate.admin.v1.StreamStats.newBuilder()),
        pair(TrashOperations.RestoreView.class, RestoreTrashEntryResponse.newBuilder()),
        pair(UnroutableKeys.Key.class, ListFlowsResponse.UnroutableKey.newBuilder(), "client"),
        pair(UnusedSetting.class, io.quorate.admin.v1.UnusedSetting.newBuilder()));
  }

  @ParameterizedTest
  @MethodSource("pairs")
  void eachFieldOfAMessageGetsAValue(Pair pair) throws Exception {
    Message copy =
        Protos.fill(sample(pair.source()), pair.message(), pair.others().toArray(String[]::new))
            .build();

    // The sample of a binding leads to a queue.
    assertThat(unsetFields(copy).stream().filter(name -> !name.equals("to_exchange")))
        .containsExactlyInAnyOrderElementsOf(pair.others());
  }

  @Test
  void valuesReachTheFieldsOfTheirNames() {
    var binding = new BindingDefinition("shop", "orders", false, "audit", "eu.#", Map.of("n", 7L));

    assertThat(Protos.copy(binding, Binding.getDefaultInstance()))
        .isEqualTo(
            Binding.newBuilder()
                .setVhost("shop")
                .setSource("orders")
                .setDestination("audit")
                .setToExchange(true)
                .setRoutingKey("eu.#")
                .setArguments(Structs.of(Map.of("n", 7)))
                .build());
  }

  @Test
  void nullLeavesAFieldUnset() {
    var none = new Story.Stories(List.of(), false, null, List.of());

    assertThat(Protos.copy(none, FindMessagesResponse.getDefaultInstance()).hasCoveredSinceMs())
        .isFalse();
  }

  @Test
  void aFieldWithoutASourceIsAnError() {
    assertThatThrownBy(
            () ->
                Protos.copy(new ImportReport.Counts(1, 2, 3, 4), ImportCounts.getDefaultInstance()))
        .hasMessageContaining("has no value for quorate.admin.v1.ImportCounts.kind");
  }

  private static List<String> unsetFields(Message message) {
    List<String> unset = new ArrayList<>();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      Object value = message.getAllFields().get(field);
      if (value == null) {
        unset.add(field.getName());
      } else if ((value instanceof List<?> items ? items.get(0) : value) instanceof Message nested
          && nested.getClass().getPackage().equals(Binding.class.getPackage())) {
        unset.addAll(unsetFields(nested));
      }
    }
    return unset;
  }

  /** A value of a type in which nothing is empty, 0 or false. */
  private static Object sample(Type type) throws ReflectiveOperationException {
    if (type instanceof ParameterizedType generic) {
      Type[] of = generic.getActualTypeArguments();
      return of.length == 2 ? Map.of(sample(of[0]), sample(of[1])) : List.of(sample(of[0]));
    }
    Class<?> plain = (Class<?>) type;
    if (plain.isRecord()) {
      List<Class<?>> types = new ArrayList<>();
      List<Object> values = new ArrayList<>();
      for (RecordComponent component : plain.getRecordComponents()) {
        types.add(component.getType());
        values.add(sample(component.getGenericType()));
      }
      Constructor<?> constructor = plain.getConstructor(types.toArray(Class<?>[]::new));
      return constructor.newInstance(values.toArray());
    }
    return switch (plain.getSimpleName()) {
      case "String", "Object" -> "x";
      case "int", "Integer" -> (Object) 1;
      case "long", "Long" -> (Object) 1L;
      case "boolean" -> true;
      case "ByteString" -> ByteString.copyFromUtf8("x");
      case "RestoredDefinitions" ->
          RestoredDefinitions.newBuilder()
              .setExchanges(1)
              .setQueues(1)
              .setPolicies(1)
              .setParameters(1)
              .setUsers(1)
              .setQueueDeclared(true)
              .setBindings(1)
              .setBindingsSkipped(1)
              .addReasons("x")
              .build();
      case "Double" -> 1.5;
      case "UndoOffer" -> UndoOffer.newBuilder().setEntry("x").setObstacle("x").build();
      default -> plain.getEnumConstants()[0];
    };
  }
}
