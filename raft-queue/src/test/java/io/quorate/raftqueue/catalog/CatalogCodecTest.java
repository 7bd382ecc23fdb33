package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.CatalogEntry;
import io.quorate.log.v1.CatalogOperation;
import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutUser;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class CatalogCodecTest {

  @Property
  void everyCommandIsRestored(@ForAll("commands") List<CatalogChange> commands) {
    assertThat(roundTrip(commands)).isEqualTo(commands);
  }

  @Property(tries = 2000)
  void everyValueIsRestoredWithItsType(@ForAll("values") Object value) {
    assertThat(sameWithTypes(argument(roundTrip(List.of(declare(value)))), value))
        .as("%s", value)
        .isTrue();
  }

  @Test
  void everyTypeIsGenerated() {
    List<String> types = new ArrayList<>();
    values().sampleStream().limit(2000).forEach(v -> types.add(v.getClass().getSimpleName()));
    assertThat(types)
        .contains(
            "Boolean",
            "Byte",
            "Short",
            "Integer",
            "Long",
            "Float",
            "Double",
            "BigDecimal",
            "String",
            "byte[]",
            "Date",
            "ArrayList",
            "LinkedHashMap");
  }

  @Test
  void voidStaysVoid() {
    Map<String, Object> table = new LinkedHashMap<>();
    table.put("nothing", null);
    assertThat(argument(roundTrip(List.of(declare(table))))).isEqualTo(table);
  }

  @Test
  void usersAreRestoredWithoutTheirPasswordsInTheLog() {
    Permissions permissions =
        new Permissions(
            NamePattern.of("^a"),
            NamePattern.ALL,
            NamePattern.of(""),
            Map.of("amq.topic", new Permissions.TopicPermissions("w", "r")));
    PutUser put =
        new PutUser(
            new UserDefinition(
                "u",
                PasswordHash.ofChosen("very-secret"),
                Set.of("monitoring"),
                Map.of("/", permissions),
                Map.of("max-channels", 5L),
                7));
    CatalogOperation operation = CatalogCodec.encode(put);
    assertThat(new String(operation.toByteArray(), StandardCharsets.ISO_8859_1))
        .doesNotContain("secret");
    assertThat(CatalogCodec.decode(operation)).isEqualTo(put);
    assertThat(put.toString()).doesNotContain("hash").doesNotContain("ByteString");
  }

  @Test
  void theDeepestValidTableCanBeReadAndADeeperOneIsRefused() {
    assertThat(roundTrip(List.of(declare(nested(TableCodec.MAX_DEPTH - 1))))).hasSize(1);
    assertThatThrownBy(() -> CatalogCodec.encode(declare(nested(TableCodec.MAX_DEPTH))))
        .isInstanceOf(RefusedException.class)
        .hasMessage("argument tables are nested too deep; expected at most 16 levels");
  }

  @Test
  void valuesWithoutAnAmqpTypeAreRefused() {
    assertThatThrownBy(() -> CatalogCodec.encode(declare(BigInteger.ONE)))
        .isInstanceOf(RefusedException.class)
        .hasMessage("AMQP has no type for a value of class java.math.BigInteger");
  }

  @Test
  void aNewerOrDamagedEntryIsNotApplied() {
    byte[] newer =
        CatalogEntry.newBuilder().setLevel(Release.THIS.maxLevel() + 1).build().toByteArray();
    assertThatThrownBy(() -> CatalogCodec.decodeEntry(ByteBuffer.wrap(newer)))
        .isInstanceOf(ReleaseException.class);
    assertThatThrownBy(() -> CatalogCodec.decode(CatalogOperation.getDefaultInstance()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("this version does not know one of its operations");
    assertThatThrownBy(() -> CatalogCodec.decodeEntry(ByteBuffer.wrap(new byte[] {9, 9, 9})))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageStartingWith("cannot read a catalog entry");
  }

  @Provide
  Arbitrary<List<CatalogChange>> commands() {
    return Commands.lists();
  }

  @Provide
  Arbitrary<Object> values() {
    Arbitrary<String> text = Arbitraries.strings().ascii().withChars('ä', '€').ofMaxLength(5);
    Arbitrary<Object> scalars =
        Arbitraries.oneOf(
            List.of(
                Arbitraries.of(true, false).asGeneric(),
                Arbitraries.bytes().asGeneric(),
                Arbitraries.shorts().asGeneric(),
                Arbitraries.integers().asGeneric(),
                Arbitraries.longs().asGeneric(),
                Arbitraries.floats().asGeneric(),
                Arbitraries.doubles().asGeneric(),
                Arbitraries.bigDecimals().asGeneric(),
                text.asGeneric(),
                Arbitraries.bytes().array(byte[].class).ofMaxSize(5).asGeneric(),
                Arbitraries.longs().map(Date::new).asGeneric()));
    return Arbitraries.recursive(
        () -> scalars,
        inner ->
            Arbitraries.oneOf(
                List.of(
                    inner,
                    inner.list().ofMaxSize(3).map(ArrayList::new).asGeneric(),
                    Arbitraries.maps(text, inner)
                        .ofMaxSize(3)
                        .map(m -> new LinkedHashMap<>(m))
                        .asGeneric())),
        0,
        3);
  }

  private static CatalogChange declare(Object argument) {
    return new DeclareQueue("/", "q", true, false, false, null, 0, Map.of("argument", argument));
  }

  private static Object argument(List<CatalogChange> commands) {
    DeclareQueue declare = (DeclareQueue) commands.get(0);
    return declare.arguments().get("argument");
  }

  /** Through a log entry. */
  static List<CatalogChange> roundTrip(List<CatalogChange> commands) {
    List<CatalogProposal> proposals =
        commands.stream()
            .map(c -> CatalogProposal.newBuilder().setOperation(CatalogCodec.encode(c)).build())
            .toList();
    ByteBuffer entry = ByteBuffer.wrap(CatalogCodec.encodeEntry(1, proposals));
    return CatalogCodec.decodeEntry(entry).stream()
        .map(proposal -> CatalogCodec.decode(proposal.getOperation()))
        .toList();
  }

  private static Object nested(int depth) {
    Object value = 1;
    for (int i = 0; i < depth; i++) {
      value = i % 2 == 0 ? Map.of("inner", value) : List.of(value);
    }
    return value;
  }

  private static boolean sameWithTypes(Object a, Object b) {
    if (a instanceof byte[] x) {
      return b instanceof byte[] y && Arrays.equals(x, y);
    } else if (a instanceof List<?> x) {
      return b instanceof List<?> y
          && x.size() == y.size()
          && IntStream.range(0, x.size()).allMatch(i -> sameWithTypes(x.get(i), y.get(i)));
    } else if (a instanceof Map<?, ?> x) {
      return b instanceof Map<?, ?> y
          && List.copyOf(x.keySet()).equals(List.copyOf(y.keySet()))
          && x.keySet().stream().allMatch(k -> sameWithTypes(x.get(k), y.get(k)));
    }
    return a instanceof BigDecimal ? a.equals(b) : a.getClass() == b.getClass() && a.equals(b);
  }
}
