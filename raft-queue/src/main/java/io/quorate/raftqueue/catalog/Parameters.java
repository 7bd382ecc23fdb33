package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.StoredParameter;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteParameter;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** The runtime parameters of all virtual hosts. One thread changes them; any thread reads. */
final class Parameters {

  private record Key(String vhost, String component, String name) {
    static final Comparator<Key> ORDER =
        Comparator.comparing(Key::vhost).thenComparing(Key::component).thenComparing(Key::name);
  }

  /** The field of the stored table that has the value, which can be a list. */
  private static final String VALUE = "value";

  private final Map<Key, ParameterDefinition> all = new ConcurrentSkipListMap<>(Key.ORDER);

  @Nullable ParameterDefinition get(String vhost, String component, String name) {
    return all.get(new Key(vhost, component, name));
  }

  List<ParameterDefinition> list() {
    return all.isEmpty() ? List.of() : List.copyOf(all.values());
  }

  void restore(ParameterDefinition parameter) {
    all.put(new Key(parameter.vhost(), parameter.component(), parameter.name()), parameter);
  }

  /**
   * @param index of the log entry. As the revision it does not repeat that of a deleted parameter
   */
  CommandResult put(ParameterDefinition parameter, long index, Verdict verdict, Changes changes) {
    CommandResult.Refused refused = verdict.refusal();
    if (refused != null) {
      return refused;
    }
    ParameterDefinition existing = get(parameter.vhost(), parameter.component(), parameter.name());
    long revision = existing == null ? ParameterDefinition.NEW : existing.revision();
    if (parameter.withRevision(revision).equals(existing)) {
      return CommandResult.DONE;
    }
    if (!matches(parameter.revision(), revision)) {
      return Refusals.changed(parameter.component(), parameter.name());
    }
    restore(parameter.withRevision(Math.max(index, revision + 1)));
    changes.note(existing, parameter);
    changes.add();
    return CommandResult.DONE;
  }

  CommandResult delete(DeleteParameter command, Changes changes) {
    ParameterDefinition existing = get(command.vhost(), command.component(), command.name());
    if (existing == null) {
      return CommandResult.DONE;
    }
    if (!matches(command.revision(), existing.revision())) {
      return Refusals.changed(command.component(), command.name());
    }
    all.remove(new Key(command.vhost(), command.component(), command.name()));
    changes.note(existing, null);
    changes.add();
    return CommandResult.DONE;
  }

  private static boolean matches(long expected, long revision) {
    return expected == ParameterDefinition.ANY || expected == revision;
  }

  void deleteVhost(String vhost, Changes changes) {
    list().stream()
        .filter(one -> one.vhost().equals(vhost))
        .forEach(one -> changes.note(one, null));
    all.keySet().removeIf(key -> key.vhost().equals(vhost));
  }

  static StoredParameter encode(ParameterDefinition parameter) {
    return StoredParameter.newBuilder()
        .setVhost(parameter.vhost())
        .setComponent(parameter.component())
        .setName(parameter.name())
        .setValue(TableCodec.encode(Map.of(VALUE, parameter.value())))
        .setUser(parameter.user())
        .setPaused(parameter.isPaused())
        .setRevision(parameter.revision())
        .build();
  }

  static ParameterDefinition decode(StoredParameter stored) {
    return new ParameterDefinition(
        stored.getVhost(),
        stored.getComponent(),
        stored.getName(),
        Objects.requireNonNullElse(TableCodec.decode(stored.getValue()).get(VALUE), Map.of()),
        stored.getUser(),
        stored.getPaused(),
        stored.getRevision());
  }

  static StoredParameter encode(DeleteParameter command) {
    return StoredParameter.newBuilder()
        .setVhost(command.vhost())
        .setComponent(command.component())
        .setName(command.name())
        .setRevision(command.revision())
        .build();
  }

  static DeleteParameter decodeDeletion(StoredParameter stored) {
    return new DeleteParameter(
        stored.getVhost(), stored.getComponent(), stored.getName(), stored.getRevision());
  }
}
