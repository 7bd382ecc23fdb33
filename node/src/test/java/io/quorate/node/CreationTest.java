package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A request that creates never replaces. */
@Tag("admin")
class CreationTest {

  private static final String POLICY = "{'pattern':'^none$','definition':{'max-length':%d}}";

  @TempDir static Path directory;
  private static TestNodes nodes;
  private static ApiCalls api;

  /**
   * @param body has a place for a number, so that two requests can differ
   */
  record Sample(String path, String body) {}

  static List<Sample> samples() {
    return List.of(
        new Sample("users/ann", "{'password_hash':'','tags':'','limits':{'max-channels':%d}}"),
        new Sample("vhosts/shop", "{'description':'%d'}"),
        new Sample("queues/%2F/orders", "{'arguments':{'x-max-length':%d}}"),
        new Sample("exchanges/%2F/orders", "{'arguments':{'note':%d}}"),
        new Sample("policies/%2F/a", POLICY),
        new Sample("operator-policies/%2F/a", POLICY),
        new Sample("quorate/v1/policies/%2F/b", POLICY),
        new Sample("quorate/v1/operator-policies/%2F/b", POLICY),
        new Sample("parameters/operator_policy/%2F/c", "{'value':" + POLICY + "}"),
        new Sample("parameters/vhost-limits/depot/limits", "{'value':{'max-queues':%d}}"),
        new Sample(
            "parameters/federation-upstream/%2F/a",
            "{'value':{'uri':'amqp:///depot','max-hops':%d}}"),
        new Sample(
            "parameters/shovel/%2F/a",
            "{'value':{'src-uri':'amqp://','src-queue':'in','dest-uri':'amqp://','dest-queue':'out%d'}}"),
        new Sample("global-parameters/a", "{'value':%d}"),
        new Sample("permissions/depot/bob", "{'configure':'%d','write':'','read':''}"),
        new Sample(
            "topic-permissions/depot/bob", "{'exchange':'amq.topic','write':'%d','read':''}"));
  }

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 3, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
    api.succeed("PUT", "vhosts/depot", "{}");
    // The shovel would otherwise declare them while a test compares the definitions.
    api.succeed("PUT", "queues/%2F/in", "{}");
    api.succeed("PUT", "queues/%2F/out1", "{}");
    api.succeed("PUT", "users/bob", "{'password_hash':'','tags':'management'}");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static CompletableFuture<HttpResponse<String>> create(
      int node, String path, String json) {
    return new ApiCalls(nodes.api(node), "guest:guest").sendIfNoneMatch("*", "PUT", path, json);
  }

  private static void assertTaken(HttpResponse<String> reply) {
    assertThat(reply.body()).contains("exists already");
    assertThat(reply.statusCode()).isEqualTo(412);
  }

  @ParameterizedTest
  @MethodSource("samples")
  void oneOfSeveralEqualCreationsWinsAndALaterOneChangesNothing(Sample sample) throws Exception {
    List<CompletableFuture<HttpResponse<String>>> calls =
        IntStream.rangeClosed(1, 3)
            .mapToObj(node -> create(node, sample.path(), sample.body().formatted(1)))
            .toList();
    List<HttpResponse<String>> losers =
        calls.stream().map(CompletableFuture::join).filter(one -> one.statusCode() >= 300).toList();
    assertThat(losers).hasSize(2).allSatisfy(CreationTest::assertTaken);

    String before = api.succeed("GET", "definitions", "");
    assertTaken(create(2, sample.path(), sample.body().formatted(2)).get());
    assertThat(api.succeed("GET", "definitions", "")).isEqualTo(before);
    api.succeed("PUT", sample.path(), sample.body().formatted(1));
  }

  @Test
  void eachRouteThatDeclaresTheHeaderHasASample() throws Exception {
    JsonObject paths =
        JsonParser.parseString(Files.readString(Path.of("../docs/openapi.json")))
            .getAsJsonObject()
            .getAsJsonObject("paths");
    assertThat(paths.keySet())
        .filteredOn(path -> paths.get(path).toString().contains("If-None-Match"))
        .isNotEmpty()
        .map(path -> path.substring(1).replaceAll("\\{\\w+}", "[^/]+"))
        .allSatisfy(path -> assertThat(samples()).anyMatch(one -> one.path().matches(path)));
  }

  @Test
  void theNameComesBeforeOtherRulesAndCountsInAPlan() throws Exception {
    assertTaken(create(1, "users/guest", "{'password_hash':''}").get());
    api.succeed("PUT", "policies/%2F/planned", POLICY.formatted(1));
    assertTaken(
        create(1, "quorate/v1/policies/%2F/planned?dry_run=true", POLICY.formatted(1)).get());
  }

  @Test
  void aConditionThatCannotBeHonouredIsRefused() throws Exception {
    assertThat(create(1, "user-limits/bob/max-channels", "{'value':1}").get().body())
        .contains("would make its change in spite of it");
    assertThat(api.get("users/bob").getAsJsonObject("limits").keySet()).isEmpty();
    assertThat(api.sendIfNoneMatch("abc", "PUT", "vhosts/tagged", "{}").get().body())
        .contains("invalid If-None-Match: expected *");
    assertThat(api.status("GET", "vhosts/tagged")).isEqualTo(404);
  }

  @Test
  void theCommandsThatAddChangeNothingThatExists() throws Exception {
    CommandCalls quorate = new CommandCalls(nodes.node(1));
    assertThat(quorate.fail("user add bob")).contains("user 'bob' exists already");
    quorate.succeed("vhost add mail --description first");
    quorate.succeed("vhost add mail --description first");
    assertThat(quorate.fail("vhost add mail --description second")).contains("exists already");
    assertThat(api.get("vhosts/mail").get("description").getAsString()).isEqualTo("first");
    quorate.succeed("vhost set mail --description second");
    assertThat(api.get("vhosts/mail").get("description").getAsString()).isEqualTo("second");
  }
}
