package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A policy gives its author nothing beyond the author's permissions. */
@Tag("admin")
class PolicyRightsTest {

  private static final String HIDING =
      "{'pattern':'^salaries$','definition':{'transform':'remove body.amount'}}";

  @TempDir static Path directory;
  private static TestNodes nodes;
  private static ApiCalls administrator;
  private static ApiCalls team;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    administrator = new ApiCalls(nodes.api(1), "guest:guest");
    team = addPolicymaker("team", "^team-", "^(team-.*|news-.*)$");
    administrator.succeed(
        "PUT",
        "topic-permissions/%2F/team",
        "{'exchange':'news-topics','write':'','read':'^public'}");
    administrator.succeed("PUT", "queues/%2F/salaries", "{'durable':true}");
    administrator.succeed("PUT", "policies/%2F/hiding", HIDING);
  }

  private static ApiCalls addPolicymaker(String name, String write, String read) throws Exception {
    administrator.succeed(
        "PUT",
        "users/" + name,
        "{'password_hash':'%s','tags':'policymaker'}"
            .formatted(ApiCalls.quickHash(CommandCalls.PASSWORD)));
    administrator.succeed(
        "PUT",
        "permissions/%2F/" + name,
        "{'configure':'','write':'%s','read':'%s'}".formatted(write, read));
    return new ApiCalls(nodes.api(1), name + ":" + CommandCalls.PASSWORD);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static String policy(String pattern, String keys) {
    return "{'pattern':'%s','priority':9,'definition':{%s}}".formatted(pattern, keys);
  }

  private static void assertRefused(HttpResponse<String> reply, String reason) {
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(401);
    assertThat(reply.body()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      textBlock =
          """
          ^salaries$;    'max-length':0,'dead-letter-exchange':'team-dead'; read access
          ^salaries$;    'history-stream':'team-log';                       read access
          ^salaries$;    'message-ttl':0;                                   read access to queue
          ^salaries$;    'ha-mode':'all';                                   read access
          ^later;        'dead-letter-exchange':'team-dead';                the user may read
          team-;         'dead-letter-exchange':'team-dead';                the user may read
          ^team-|^sal;   'max-length':0;                                    the user may read
          ^amq;          'alternate-exchange':'team-rest';                  the user may read
          ^team-;        'dead-letter-exchange':'payments';                 write access to exchange
          ^team-;        'alternate-exchange':'payments';                   write access to exchange
          ^team-;        'history-stream':'ledger';                         write access to queue
          ^news-;        'alternate-exchange':'team-rest';                  read access to topic
          ^news-;        'federation-upstream-set':'all';                   the user may write
          """)
  void aPolicyBeyondThePermissionsIsRefused(String pattern, String keys, String reason)
      throws Exception {
    for (String path : List.of("policies/%2F/p", "quorate/v1/policies/%2F/p")) {
      assertRefused(team.send("PUT", path, policy(pattern, keys)), reason);
    }
    assertThat(administrator.status("GET", "policies/%2F/p")).isEqualTo(404);
  }

  @Test
  void aPolicyOfOthersIsNeitherReplacedNorDeleted() throws Exception {
    for (String path : List.of("policies/%2F/hiding", "quorate/v1/policies/%2F/hiding")) {
      assertRefused(team.send("PUT", path, policy("^team-", "'max-length':1")), "salaries");
      assertRefused(team.send("DELETE", path, ""), "salaries");
    }
    assertThat(administrator.succeed("GET", "policies/%2F/hiding", "")).contains("body.amount");
  }

  @Test
  void theCommandLineHasTheSameRule() throws Exception {
    String policy = "--user team policy ";
    int port = nodes.node(1).adminPort();

    assertThat(CommandCalls.run(port, policy + "set p ^sal max-length=0 --yes", false))
        .contains("the user may read");
    assertThat(CommandCalls.run(port, policy + "delete hiding --yes", false))
        .contains("read access");
    CommandCalls.run(port, policy + "set jobs ^team-jobs max-length=5 --yes", true);
    CommandCalls.run(port, policy + "delete jobs --yes", true);
  }

  @Test
  void aPolicyWithinThePermissionsIsAccepted() throws Exception {
    String keys = "'dead-letter-exchange':'team-dead','history-stream':'team-log'";
    team.succeed("PUT", "policies/%2F/own", policy("^team-[0-9]+$", keys));
    team.succeed("PUT", "policies/%2F/own", policy("^(team|news)-", "'max-length':5"));
    team.succeed("DELETE", "policies/%2F/own", "");

    ApiCalls everything = addPolicymaker("everything", ".*", ".*");
    everything.succeed("PUT", "policies/%2F/wide", policy("(?i)^(?!sal)", keys));
    everything.succeed("DELETE", "policies/%2F/wide", "");

    ApiCalls most = addPolicymaker("most", "", "^(?!sal)");
    most.succeed("PUT", "policies/%2F/same", policy("^(?!sal)", "'max-length':5"));
    administrator.succeed("DELETE", "users/most", "");
    administrator.succeed("DELETE", "policies/%2F/same", "");
  }
}
