package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The user guest is the only administrator of a new node. */
@Tag("admin")
class LastAdministratorTest {
  private static final String REFUSAL = "is the last administrator who can log in";
  private static final String HASH = "'password_hash':'" + ApiCalls.quickHash("secret") + "'";

  @TempDir Path directory;
  private TestNodes nodes;
  private ApiCalls guest;
  private ApiCalls ann;

  @BeforeEach
  void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    guest = new ApiCalls(nodes.api(1), "guest:guest");
    ann = new ApiCalls(nodes.api(1), "ann:secret");
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private void assertRefused(String method, String path, String json) throws Exception {
    HttpResponse<String> reply = guest.send(method, path, json);
    assertThat(reply.body()).as("%s %s", method, path).contains(REFUSAL);
    assertThat(reply.statusCode()).isEqualTo(400);
  }

  @Test
  void noSurfaceTakesItAwayUnlessItIsForced() throws Exception {
    guest.succeed("PUT", "users/certified", "{'password_hash':'','tags':'administrator'}");
    assertRefused("DELETE", "users/guest", "");
    assertRefused("PUT", "users/guest", "{" + HASH + ",'tags':'monitoring'}");
    assertRefused("PUT", "users/guest", "{'tags':'administrator'}");
    assertRefused("PUT", "quorate/v1/users/guest", "{'password':''}");
    CommandCalls quorate = new CommandCalls(nodes.node(1));
    for (String command :
        List.of("user delete guest", "user delete guest --plan", "user set guest --tag none")) {
      assertThat(quorate.fail(command)).contains(REFUSAL);
    }
    quorate.succeed("user set guest --tag none --force --plan");
    quorate.succeed("user delete guest --force --plan");

    guest.succeed("DELETE", "users/guest?force=true", "");
    assertThat(guest.status("GET", "whoami")).isEqualTo(401);
  }

  @Test
  void aRefusedBulkDeletionOrImportChangesNothing() throws Exception {
    guest.succeed("PUT", "users/ann", "{" + HASH + ",'tags':'administrator'}");
    assertRefused("POST", "users/bulk-delete", "{'users':['guest','ann']}");
    assertRefused(
        "POST",
        "definitions",
        "{'vhosts':[{'name':'shop'}],'users':[{'name':'guest','tags':'administrator'},"
            + "{'name':'ann','tags':'administrator'}]}");

    assertThat(guest.status("GET", "vhosts/shop")).isEqualTo(404);
    ann.succeed("POST", "users/bulk-delete", "{'users':['guest']}");
  }

  @Test
  void anImportMayNameTheSuccessorAfterTheLastAdministrator() throws Exception {
    guest.succeed(
        "POST",
        "definitions",
        "{'users':[{'name':'guest',%s,'tags':''},{'name':'ann',%1$s,'tags':'administrator'}]}"
            .formatted(HASH));
    assertThat(ann.get("users/guest").getAsJsonArray("tags")).isEmpty();
  }

  @Test
  void theOperatorMayDeleteItBeforeThereIsAnother() {
    String key = " --key " + nodes.operatorKey(1);
    CommandCalls quorate = new CommandCalls(nodes.node(1));
    quorate.succeed("user delete guest" + key);
    assertThat(quorate.succeed("user list" + key)).doesNotContain("guest");
  }
}
