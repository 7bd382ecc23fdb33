package io.quorate.admin.definitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.DefinitionsDiff;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** A catalog that takes files in which ' stands for ". */
final class AppliedCluster {

  static final String ALL = ".*";

  final CatalogBroker cluster = new CatalogBroker();
  private final Definitions definitions =
      new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run);

  Plan plan(String file, @Nullable String prune) {
    return definitions.planApply(new StringReader(file.replace('\'', '"')), null, prune).join();
  }

  DefinitionsDiff diff(String file, @Nullable String prune) {
    return plan(file, prune).describe(Long.MAX_VALUE).build();
  }

  AppliedCluster apply(String file, @Nullable String prune) {
    Plan plan = plan(file, prune);
    assertThat(plan.describe(0).getRefusedList()).as(file).isEmpty();
    definitions.apply(plan, true, progress -> {}).join();
    return this;
  }

  void assertEqualTo(String file, @Nullable String prune) {
    DefinitionsDiff diff = diff(file, prune);
    assertThat(diff.getDifferencesList()).as(file).isEmpty();
    assertThat(diff.getRefusedList()).as(file).isEmpty();
    assertThat(plan(file, prune).changes()).as(file).isEmpty();
  }

  String export() {
    StringWriter out = new StringWriter();
    try {
      definitions.exportTo(null, out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toString();
  }
}
