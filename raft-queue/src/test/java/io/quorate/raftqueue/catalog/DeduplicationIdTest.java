package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeduplicationIdTest {
  @ParameterizedTest
  @CsvSource({"2, 0, 0", "3, 1, 4"})
  void anExchangeKeepsItsIdUntilItIsDeleted(int level, long first, long second) throws Exception {
    List<CatalogChange> declare =
        List.of(
            new CatalogChange.DeclareExchange(
                new ExchangeDefinition(
                    "/", "e", KeyHeaders.EXCHANGE_TYPE, true, false, false, Map.of())));
    LocalCatalog catalog = VerdictTest.at(level);
    catalog.apply(1, declare);
    catalog.apply(2, declare);
    assertThat(TraceExchangeTest.restored(catalog).deduplicationId("/", "e")).isEqualTo(first);

    catalog.apply(3, List.of(new CatalogChange.DeleteExchange("/", "e", false)));
    assertThat(catalog.deduplicationId("/", "e")).isEqualTo(-1);
    catalog.apply(4, declare);
    assertThat(catalog.deduplicationId("/", "e")).isEqualTo(second);
  }
}
