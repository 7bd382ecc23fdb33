package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Deleted queues, exchanges and virtual hosts return from the trash, with or without messages. */
@Tag("queues")
@Timeout(180)
class UndoDefinitionsTest extends ThreeNodeFixture {

  private String runPrintedCommand(String output) {
    return quorate.succeed(output.substring(output.indexOf("trash restore")).strip());
  }

  private ApiCalls addUser(String name, String tags) throws Exception {
    api.succeed(
        "PUT",
        "users/" + name,
        "{'password_hash':'%s','tags':'%s'}".formatted(ApiCalls.quickHash("secret"), tags));
    return new ApiCalls(nodes.api(2), name + ":secret");
  }

  private void grant(String user, String vhost, String configure, String read) throws Exception {
    api.succeed(
        "PUT",
        "permissions/%s/%s".formatted(vhost, user),
        "{'configure':'%s','write':'.*','read':'%s'}".formatted(configure, read));
  }

  @Test
  void anEmptyQueueReturnsWithItsArgumentsAndBindings() throws Exception {
    declare("orders", Map.of("x-max-length", 7), List.of());
    channel.queueBind("orders", "amq.topic", "order.#");

    String deleted = quorate.succeed("queue delete orders");

    assertThat(quorate.succeed("trash show orders"))
        .contains("x-max-length=7", "from amq.topic with the key 'order.#'");
    assertThat(runPrintedCommand(deleted))
        .isEqualTo("restored queue orders\nrestored 1 of 1 binding\n");
    publish("amq.topic", "order.new", "a");
    assertThat(drain("orders")).containsExactly("a");
    assertThat(api.succeed("GET", "queues/%2F/orders", "")).contains("\"x-max-length\":7");
    channel.queueUnbind("orders", "amq.topic", "order.#");
    assertThat(runPrintedCommand(deleted)).isEqualTo("queue orders had returned before\n");
  }

  @Test
  void aProgramOfTheSameUserDoesNotPushOutAMistake() throws Exception {
    for (int i = 0; i < 300; i++) {
      String name = i == 20 ? "invoices" : "job." + i;
      declare(name, null, List.of());
      channel.queueBind(name, "amq.direct", name);
      channel.queueDelete(name);
    }

    assertThat(quorate.succeed("trash list").lines().filter(line -> line.contains("job.")))
        .hasSizeLessThanOrEqualTo(100);
    assertThat(quorate.succeed("trash restore invoices")).contains("1 of 1 binding");
  }

  @Test
  void onlyAnExpiryThatTheQueueHasNotAskedForLeavesAnEntry() throws Exception {
    declare("idle.own", Map.of("x-expires", 1), List.of());
    declare("idle.lasting", null, List.of());

    quorate.succeed("policy set slip ^idle expires=1");

    awaitAsserted(() -> assertThat(api.succeed("GET", "queues", "")).doesNotContain("idle."));
    awaitAsserted(
        () ->
            assertThat(quorate.succeed("trash list"))
                .contains("idle.lasting 0 expired (broker)")
                .doesNotContain("idle.own"));
  }

  @Test
  void anExchangeReturnsWithItsBindingsInBothDirections() throws Exception {
    channel.exchangeDeclare("events", "topic", true, false, Map.of("alternate-exchange", "rest"));
    declare("billing", null, List.of());
    String exclusive = channel.queueDeclare().getQueue();
    channel.queueBind("billing", "events", "paid");
    channel.queueBind(exclusive, "events", "#");
    channel.exchangeBind("events", "amq.direct", "paid");
    channel.exchangeDelete("events");

    assertThat(quorate.succeed("trash list")).contains("events (exchange) 0 deleted guest");
    assertThat(quorate.succeed("trash show events"))
        .contains("alternate-exchange=rest", "from events to queue billing", "to exchange events");
    assertThat(quorate.fail("trash restore events --to other")).contains("only a queue");
    assertThat(quorate.succeed("trash restore events"))
        .isEqualTo("restored exchange events\nrestored 3 of 3 bindings\n");

    publish("amq.direct", "paid", "a");
    assertThat(drain("billing")).containsExactly("a");
    assertThat(drain(exclusive)).containsExactly("a");
    assertThat(api.succeed("GET", "exchanges/%2F/events", "")).contains("alternate-exchange");
  }

  @Test
  void aLaterRestoreAddsTheBindingsThatWereSkipped() throws Exception {
    channel.exchangeDeclare("stock", "fanout", true);
    declare("shelf", null, List.of());
    channel.queueBind("shelf", "stock", "");
    String deleted = quorate.succeed("exchange delete stock");
    channel.queueDelete("shelf");

    assertThat(runPrintedCommand(deleted)).contains("0 of 1 binding", "no queue 'shelf'");
    quorate.succeed("trash restore shelf");

    assertThat(runPrintedCommand(deleted)).contains("1 of 1 binding");
  }

  @Test
  void anEntryNeedsTheRightOfItsDeletion() throws Exception {
    channel.exchangeDeclare("payroll", "direct", true);
    String offer = api.succeed("DELETE", "exchanges/%2F/payroll?offer-undo=true", "");
    String id = entries("payroll").get(0).get("id").getAsString();
    String entry = "quorate/v1/trash/" + id;
    ApiCalls clerk = addUser("clerk", "management");
    grant("clerk", "%2F", "^$", ".*");

    assertThat(offer).contains("\"entry\":\"" + id + "\"");
    assertThat(clerk.get("quorate/v1/trash").toString()).doesNotContain("payroll");
    assertThat(
            List.of(
                clerk.status("GET", entry),
                clerk.status("POST", entry + "/restore"),
                clerk.status("DELETE", entry)))
        .containsOnly(404);
    grant("clerk", "%2F", "^payroll$", "^$");
    assertThat(clerk.succeed("POST", entry + "/restore", "")).contains("\"state\":\"restored\"");
  }

  @Test
  void goneCanMeanGone() throws Exception {
    for (String way :
        List.of(
            "exchange delete secret --forever;queue delete secret --forever",
            "exchange delete secret;queue delete secret;trash drop --all secret",
            "policy set erase ^secret$ trash=false --apply-to all;exchange delete secret;queue delete secret")) {
      channel.exchangeDeclare("secret", "direct", true);
      declare("secret", null, List.of());
      List.of(way.split(";")).forEach(quorate::succeed);
      assertThat(entries("secret")).as(way).isEmpty();
    }
    quorate.succeed("vhost add secret");
    quorate.succeed("vhost delete secret --forever");
    assertThat(entries("secret")).isEmpty();
  }

  private void fillVhost(String vhost, String user) throws Exception {
    api.succeed(
        "PUT", "vhosts/" + vhost, "{'description':'a tenant','default_queue_type':'quorum'}");
    api.succeed("PUT", "vhost-limits/" + vhost + "/max-queues", "{'value':9}");
    api.succeed("PUT", "exchanges/" + vhost + "/sales", "{'type':'topic'}");
    for (String queue : List.of("carts", "empty")) {
      api.succeed("PUT", "queues/%s/%s".formatted(vhost, queue), "{'durable':true}");
      api.succeed(
          "POST", "bindings/%s/e/sales/q/%s".formatted(vhost, queue), "{'routing_key':'a'}");
    }
    quorate.succeed("message publish --vhost " + vhost + " carts item");
    for (String kind : List.of("policies", "operator-policies")) {
      api.succeed(
          "PUT", kind + "/" + vhost + "/cap", "{'pattern':'.','definition':{'max-length':50}}");
    }
    api.succeed(
        "PUT",
        "parameters/shovel/" + vhost + "/origin",
        "{'value':{'src-uri':'amqp:///%s','src-queue':'empty','dest-uri':'amqp:///%1$s','dest-queue':'carts','dest-publish-properties':{'app_id':'hunter2'}}}"
            .formatted(vhost));
    grant(user, vhost, "^carts$", ".*");
    api.succeed(
        "PUT",
        "topic-permissions/%s/%s".formatted(vhost, user),
        "{'exchange':'sales','write':'^a$','read':'^b$'}");
  }

  @Test
  void aVirtualHostReturnsAsItWas() throws Exception {
    ApiCalls tenant = addUser("tenant", "management");
    fillVhost("shop", "tenant");
    api.succeed("DELETE", "permissions/shop/guest", "");
    JsonObject before = api.get("definitions");

    String deleted = quorate.succeed("vhost delete shop");

    assertThat(tenant.get("quorate/v1/trash").getAsJsonArray("entries")).isEmpty();
    assertThat(quorate.succeed("trash show shop"))
        .contains("operator policy 'cap'", "shovel 'origin'", "user 'tenant'")
        .doesNotContain("hunter2");
    assertThat(runPrintedCommand(deleted))
        .contains(
            "restored vhost shop with 1 exchange, 2 queues, 2 policies, 1 parameter and the permissions of 1 user",
            "restored 1 of 1 message into queue carts");
    assertThat(api.get("definitions")).isEqualTo(before);
    assertThat(
            tenant.succeed(
                "POST",
                "queues/shop/carts/get",
                "{'count':9,'ackmode':'ack_requeue_false','encoding':'auto'}"))
        .containsOnlyOnce("item");
  }

  @Test
  void laterUsersAndVirtualHostsOfTheSameNamesInheritNoRights() throws Exception {
    addUser("former", "management");
    fillVhost("depot", "former");
    String deleted = quorate.succeed("vhost delete depot");
    quorate.succeed("vhost add depot");

    assertThat(runPrintedCommand(deleted)).contains("2 of 2 bindings", "a later vhost 'depot'");
    assertThat(api.succeed("GET", "vhosts/depot/permissions", "")).doesNotContain("former");
    assertThat(api.succeed("GET", "parameters", "")).doesNotContain("depot");

    quorate.succeed("vhost delete depot --forever");
    api.succeed("DELETE", "users/former", "");
    addUser("former", "management");

    assertThat(runPrintedCommand(deleted)).contains("user 'former' was deleted");
    assertThat(api.succeed("GET", "vhosts/depot/permissions", "")).doesNotContain("former");
  }
}
