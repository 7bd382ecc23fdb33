package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The exchange {@code amq.rabbitmq.trace} comes with feature level 2. */
class TraceExchangeTest {

  private static final BindingDefinition BINDING =
      new BindingDefinition("/", VhostDefinition.TRACE_EXCHANGE, true, "q", "#", Map.of());

  @Test
  void aBindingIsRefusedAtLevel1AndSurvivesASnapshotAtLevel2() throws Exception {
    LocalCatalog catalog = VerdictTest.at(1);
    catalog.apply(1, List.of(VerdictTest.queue("q", Map.of())));
    assertThat(catalog.apply(2, List.of(BINDING.toBind())))
        .singleElement()
        .isInstanceOf(CommandResult.Refused.class);
    assertThat(restored(catalog).exchange("/", VhostDefinition.TRACE_EXCHANGE)).isNull();

    catalog.apply(3, List.of(new CatalogChange.PutMembership(catalog.membership().withLevel(2))));
    catalog.apply(4, List.of(BINDING.toBind()));

    assertThat(catalog.isBound(BINDING)).isTrue();
    assertThat(restored(catalog).isBound(BINDING)).isTrue();
  }

  @Test
  void aNewVirtualHostHasIt() {
    LocalCatalog catalog = VerdictTest.at(2);
    catalog.apply(1, List.of(new CatalogChange.PutVhost(new VhostDefinition("new", Map.of()))));

    assertThat(catalog.exchange("new", VhostDefinition.TRACE_EXCHANGE)).isNotNull();
  }

  static LocalCatalog restored(LocalCatalog catalog) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    catalog.capture().writeTo(out);
    LocalCatalog copy = new LocalCatalog(queue -> {});
    copy.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(out.toByteArray())));
    return copy;
  }
}
