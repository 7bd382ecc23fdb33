package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What {@code quorate} does with a terminal, and without one. */
@Tag("commands")
@Timeout(60)
class TerminalTest {

  /** A terminal whose user gives the same answer to each question. */
  private static final class User implements Terminal {
    private final Size size;
    private final String answer;
    private final List<String> questions = new ArrayList<>();

    User(int rows, int columns, String answer) {
      this.size = new Size(rows, columns);
      this.answer = answer;
    }

    @Override
    public boolean isPresent() {
      return true;
    }

    @Override
    public Size size() {
      return size;
    }

    @Override
    public @Nullable String ask(String question, boolean isSecret) {
      questions.add(question);
      return answer;
    }
  }

  private TestCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster();
    cluster.state.addVhost("shop");
    QueueRef paid = cluster.state.declare("shop", "orders.paid", 1);
    cluster.state.declare("shop", "orders." + "x".repeat(60) + ".open", 2);
    for (int i = 0; i < 1_200; i++) {
      cluster.state.publish(paid, "body");
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private TestCluster.Result run(Terminal terminal, String... args) {
    return TestCluster.run(
        terminal, Map.of(Quorate.ENVIRONMENT_VARIABLE, cluster.endpoints()), args);
  }

  @Test
  void asksBeforeSomethingIsLost() {
    User no = new User(24, 80, "");
    TestCluster.Result kept = run(no, "vhost", "delete", "shop");
    assertThat(no.questions)
        .containsExactly(
            "This will delete vhost shop with 2 queues and 1,200 messages. Continue? [y/N] ");
    assertThat(kept.err()).isEqualTo("quorate: nothing has changed\n");
    assertThat(kept.code()).isEqualTo(1);
    assertThat(run(no, "vhost", "list").out()).contains("shop");

    User yes = new User(24, 80, "yes");
    assertThat(run(yes, "vhost", "delete", "shop", "--plan").out())
        .isEqualTo("this would delete vhost shop with 2 queues and 1,200 messages\n");
    assertThat(yes.questions).isEmpty();
    assertThat(run(yes, "vhost", "delete", "shop").out()).isEqualTo("vhost shop is deleted\n");
    assertThat(yes.questions).hasSize(1);
    assertThat(run(yes, "vhost", "delete", "shop").out()).isEqualTo("vhost shop does not exist\n");
    assertThat(yes.questions).hasSize(1);
  }

  @Test
  void doesNotAskAScript() {
    User user = new User(24, 80, "no");
    assertThat(run(user, "vhost", "delete", "shop", "--yes").code()).isZero();
    assertThat(user.questions).isEmpty();
    cluster.state.addVhost("shop");
    assertThat(run(Terminal.NONE, "vhost", "delete", "shop").code()).isZero();
    assertThat(run(Terminal.NONE, "vhost", "list").out()).doesNotContain("shop");
  }

  @Test
  void tablesFitTheTerminal() {
    String wide = run(Terminal.NONE, "queue", "list").out();
    assertThat(wide).contains("orders." + "x".repeat(60) + ".open");
    String narrow = run(new User(24, 72, ""), "queue", "list").out();
    assertThat(narrow.lines()).allMatch(line -> line.length() <= 72).hasSize(3);
    assertThat(narrow).containsPattern("orders\\.x+…x+\\.open +0 ").contains("orders.paid");
    assertThat(wide).contains("LEADER", "no_consumer");
    assertThat(narrow).contains("no_consumer").doesNotContain("LEADER");
  }

  @Test
  void watchRepeatsTheListUntilItIsStopped() throws Exception {
    StringWriter out = new StringWriter();
    PrintWriter printer = new PrintWriter(out);
    Thread command =
        new Thread(
            () ->
                Quorate.run(
                    new String[] {"vhost", "list", "--watch", "1"},
                    printer,
                    printer,
                    Map.of(Quorate.ENVIRONMENT_VARIABLE, cluster.endpoints()),
                    new User(4, 80, "")));
    command.start();
    await(out, "shop");
    cluster.state.addVhost("added");
    await(out, "added");
    command.interrupt();
    command.join();
    // the latest page alone, without the lines for which there is no room
    assertThat(out.toString()).startsWith("\033[H\033[JNAME").doesNotContain("added\nshop");
  }

  private static void await(StringWriter out, String text) {
    while (!out.toString().contains(text)) {
      Thread.onSpinWait();
    }
  }

  @Test
  void watchIsForCommandsThatChangeNothing() {
    assertThat(run(Terminal.NONE, "vhost", "delete", "shop", "--watch").err())
        .isEqualTo(
            "quorate: invalid --watch: expected a command that lists or shows something, got"
                + " 'delete'; see quorate vhost delete --help\n");
    assertThat(run(Terminal.NONE, "vhost", "list").out()).contains("shop");
  }
}
