package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The trash while one node is low on disk space. The command line asks another node. */
@Tag("queues")
@Timeout(180)
class TrashRoomTest extends ThreeNodeFixture {

  private static final String LOW = "node 2 is low on disk space";

  private void fillDisk() {
    quorate.succeed("settings set disk.free-limit=1024GiB --node 2");
  }

  private void awaitOutput(String command, String text) {
    awaitAsserted(() -> assertThat(quorate.succeed(command)).contains(text));
  }

  @AfterEach
  void freeDisk() {
    quorate.succeed("settings reload --key " + nodes.operatorKey(3));
    awaitOutput("cluster status", "Health: ok");
  }

  @Test
  void aRestoreThatHasBegunLosesNothing() throws Exception {
    declare("wanted", null, numbers(3));
    declare("unwanted", null, numbers(3));
    channel.queuePurge("wanted");
    channel.queuePurge("unwanted");
    quorate.succeed("policy set cap ^wanted$ max-length=1");
    api.succeed("POST", latestEntry("wanted") + "/restore", "");
    awaitOutput("trash list wanted", "is full");

    fillDisk();
    awaitOutput("trash list unwanted", "yielded: " + LOW);
    freeDisk();
    quorate.succeed("policy delete cap");

    assertThat(quorate.succeed("trash restore wanted")).contains("3 of 3");
    assertThat(drain("wanted")).isEqualTo(numbers(3));
  }

  @Test
  void aPurgeIsAnnouncedAsFinal() throws Exception {
    declare("orders", null, numbers(3));

    fillDisk();

    awaitOutput("queue purge orders --plan", "for ever, because " + LOW);
    assertThat(quorate.succeed("queue purge orders")).contains("cannot be undone, because " + LOW);
  }

  @Test
  void theHttpApiSaysWhyTheDeletionOfAVirtualHostIsFinal() throws Exception {
    quorate.succeed("vhost add depot");
    quorate.succeed("queue declare --vhost depot parcels");
    quorate.succeed("message publish --vhost depot parcels item");

    fillDisk();

    awaitOutput("vhost delete depot --plan", "for ever, because " + LOW);
    assertThat(api.succeed("DELETE", "vhosts/depot?offer-undo=true", "")).contains(LOW);
  }

  @Test
  void theDeletionOfAVirtualHostIsAnnouncedAsFinal() {
    quorate.succeed("vhost add shop");
    quorate.succeed("queue declare --vhost shop carts");
    quorate.succeed("message publish --vhost shop carts item");
    quorate.succeed("policy set erase ^carts$ trash=false --vhost shop");
    awaitOutput("vhost delete shop --plan", "for ever, because a policy");
    quorate.succeed("policy delete erase --vhost shop");

    fillDisk();

    awaitOutput("vhost delete shop --plan", "for ever, because " + LOW);
    assertThat(quorate.succeed("vhost delete shop")).contains("are lost, because " + LOW);
  }
}
