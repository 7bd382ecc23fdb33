package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code quorate user} and {@code quorate vhost}, and who may call what. */
@Tag("commands")
class AccessCommandsTest {

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new TestCluster();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private String done(String... args) {
    TestCluster.Result result = cluster.quorate(args);
    assertThat(result.err()).isEmpty();
    assertThat(result.code()).isZero();
    return result.out();
  }

  /** As another user, whose password is its name. */
  private TestCluster.Result as(String user, String... args) {
    return TestCluster.run(
        Map.of(
            "QUORATE_ADMIN", cluster.endpoints(), "QUORATE_USER", user, "QUORATE_PASSWORD", user),
        args);
  }

  @Test
  void usersAreAddedChangedAndDeleted() throws Exception {
    assertThat(done("user", "add", "alice", "--tag", "monitoring", "--limit", "max-channels=5"))
        .containsPattern("Password: [A-Za-z0-9_-]{22}");
    UserDefinition alice = cluster.state.users.get("alice");
    assertThat(alice.tags()).containsExactly("monitoring");
    assertThat(alice.limits()).isEqualTo(Map.of("max-channels", 5L));

    Path password = directory.resolve("password");
    Files.writeString(password, "rabbit\nsecond line\n");
    done(
        "user",
        "set",
        "alice",
        "--password-file",
        password.toString(),
        "--limit",
        "max-channels=-1");
    alice = cluster.state.users.get("alice");
    assertThat(alice.password().matches("rabbit")).isTrue();
    assertThat(alice.limits()).isEmpty();
    assertThat(alice.tags()).containsExactly("monitoring");

    done("user", "grant", "alice", "/", "--read", "^orders");
    assertThat(alice = cluster.state.users.get("alice")).isNotNull();
    assertThat(alice.permissions().get("/").read()).hasToString("^orders");
    assertThat(alice.permissions().get("/").write()).hasToString("");
    done("user", "grant", "alice", "/", "--topic", "amq.topic", "--write", "^a");
    assertThat(cluster.state.users.get("alice").permissions().get("/").topics())
        .containsOnlyKeys("amq.topic");
    assertThat(done("user", "list")).contains("alice", "monitoring", "^orders");

    done("user", "revoke", "alice", "/");
    assertThat(cluster.state.users.get("alice").permissions()).isEmpty();
    done("user", "delete", "alice");
    assertThat(cluster.state.users).doesNotContainKey("alice");
    assertThat(cluster.quorate("user", "grant", "alice", "/").err())
        .contains("user 'alice' does not exist");
  }

  @Test
  void aPasswordFileIsReadAsWindowsSavesIt() throws Exception {
    Path file = directory.resolve("password");
    String saved = "\uFEFFapple tree\r\n";
    Files.writeString(file, saved);
    done("user", "add", "alice", "--password-file", file.toString());
    assertThat(cluster.state.users.get("alice").password().matches("apple tree")).isTrue();
    Files.writeString(file, saved, StandardCharsets.UTF_16LE);
    assertThat(cluster.quorate("user", "add", "bob", "--password-file", file.toString()).err())
        .contains(file + ", line 1: the text is not UTF-8");
    Files.writeString(file, "\napple tree\n");
    assertThat(cluster.quorate("user", "add", "bob", "--password-file", file.toString()).err())
        .contains(file + ", line 1: expected the password, got nothing");
  }

  /** As RabbitMQ exports it: the password is "test12", from its documentation. */
  @Test
  void hashesOfRabbitMqAreImported() throws Exception {
    Path hash = directory.resolve("hash");
    Files.writeString(hash, "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR\n");
    done("user", "add", "bob", "--password-hash-file", hash.toString());
    assertThat(cluster.state.users.get("bob").password().matches("test12")).isTrue();
  }

  @Test
  void topicPermissionsAreListed() {
    done("user", "add", "alice");
    done("user", "grant", "alice", "/");
    assertThat(done("user", "list")).doesNotContain("Topic permissions");
    String row =
        "Topic permissions:\nNAME +VHOST +EXCHANGE +WRITE +READ\nalice +/ +amq.topic +out +in\n";

    assertThat(
            done(
                "user",
                "grant",
                "alice",
                "/",
                "--topic",
                "amq.topic",
                "--write",
                "out",
                "--read",
                "in"))
        .isEqualTo("user alice has topic permissions for exchange amq.topic in vhost /\n");
    assertThat(done("user", "list")).containsPattern(row);
    cluster.state.users.put("alice", cluster.state.users.get("alice").withPermissions("/", null));
    assertThat(done("user", "list")).as("without other permissions").containsPattern(row);

    assertThat(done("user", "revoke", "alice", "/", "--topics"))
        .isEqualTo("topic permissions of user alice in vhost / are revoked\n");
    assertThat(done("user", "list")).doesNotContain("Topic permissions");
  }

  @Test
  void virtualHostsAreAddedAndDeleted() {
    done("vhost", "add", "shop", "--limit", "max-queues=10");
    assertThat(done("vhost", "list")).contains("shop");
    assertThat(cluster.state.users.get("guest").permissions()).containsKey("shop");
    done("vhost", "delete", "shop");
    assertThat(cluster.state.store(1).catalog().vhosts())
        .extracting(VhostDefinition::name)
        .isEqualTo(List.of("/"));
  }

  @Test
  void aUserNeedsATagForEachCommand() {
    cluster.state.users.put(
        "bob", new UserDefinition("bob", null, Set.of("monitoring"), Map.of(), Map.of(), 1));
    assertThat(as("bob", "cluster", "status").code()).isZero();
    assertThat(as("bob", "user", "list").err())
        .contains(
            "user 'bob' may not call AccessService/ListUsers: expected the tag administrator");
    assertThat(as("bob", "policy", "delete", "p").err()).contains("expected the tag policymaker");
    assertThat(as("mallory", "cluster", "status").err()).contains("invalid user or password");
  }

  @Test
  void aPolicymakerNeedsPermissionsInTheVirtualHost() {
    cluster.state.users.put(
        "eve",
        new UserDefinition(
            "eve", null, Set.of("policymaker"), Map.of("/", Permissions.ALL), Map.of(), 1));
    String[] set = {"policy", "set", "p", "^orders", "max-length=1"};
    assertThat(as("eve", set).code()).isZero();
    assertThat(as("eve", with(set, "--operator")).err())
        .contains("may not change operator policies of vhost '/'");
    assertThat(as("eve", with(set, "--vhost", "shop")).err())
        .contains("may not change policies of vhost 'shop': expected permissions in it");
    assertThat(as("eve", "policy", "delete", "p", "--vhost", "shop").err())
        .contains("may not change policies of vhost 'shop'");
  }

  private static String[] with(String[] args, String... more) {
    return Stream.concat(Stream.of(args), Stream.of(more)).toArray(String[]::new);
  }

  @Test
  void aRandomPasswordIsPartOfTheJson() {
    assertThat(done("--output", "json", "user", "add", "alice"))
        .containsPattern("\"random_?[pP]assword\": ?\"[A-Za-z0-9_-]{22}\"");
  }

  @Test
  void aMissingOperatorKeyIsNamedWithTheLikelyCause() {
    String missing = cluster.key + ".missing";
    assertThat(cluster.quorate("--key", missing, "cluster", "status").err())
        .contains("cannot read the operator key " + missing, "does not exist", "is ready")
        .doesNotContain("Exception");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cluster status", "shard list", "queue list", "connection list"})
  void aNodeThatHasMissedTheDeletionOfAUserShowsItNothing(String command) {
    done("user", "add", "alice", "--tag", "monitoring");
    cluster.state.missedChange.set(
        () -> cluster.state.store(1).changeCatalog(new CatalogChange.DeleteUser("alice")));

    assertThat(as("alice", command.split(" ")).err()).contains("invalid user or password");
  }

  @Test
  void theOperatorNeedsNoUser() {
    cluster.state.users.clear();
    assertThat(cluster.quorate("cluster", "status").err()).contains("invalid user or password");
    done("--key", cluster.key.toString(), "user", "add", "alice", "--tag", "administrator");
    assertThat(cluster.state.users).containsKey("alice");
    assertThat(cluster.quorate("--key", "/etc/hostname", "user", "list").err())
        .contains("invalid operator key");
  }
}
