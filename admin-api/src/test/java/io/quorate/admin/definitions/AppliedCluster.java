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
    return plan(file, null, prune);
  }

  Plan plan(String file, @Nullable String vhost, @Nullable String prune) {
    return definitions.planApply(readerOf(file), vhost, prune).join();
  }

  /** An import also declares what belongs to clients. */
  AppliedCluster load(String file) {
    Definitions.Options options = new Definitions.Options(null, false, false);
    assertThat(definitions.importFrom(readerOf(file), options).join().refused()).isEmpty();
    return this;
  }

  private static StringReader readerOf(String file) {
    return new StringReader(file.replace('\'', '"'));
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
