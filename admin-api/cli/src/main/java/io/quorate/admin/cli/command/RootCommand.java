package io.quorate.admin.cli.command;

import com.google.gson.JsonElement;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.quorate.admin.Incomplete;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.Connector;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** What all commands share: the options of the root, the calls to nodes, and the output. */
public abstract class RootCommand {

  /** Output formats. */
  enum Output {
    table,
    json
  }

  @Spec
  @SuppressWarnings("NullAway.Init")
  protected CommandSpec spec;

  @Option(
      names = "--output",
      paramLabel = "FORMAT",
      defaultValue = "table",
      scope = ScopeType.INHERIT,
      description = "Output format: table or json (default: ${DEFAULT-VALUE}).")
  private Output output = Output.table;

  @Mixin private Connector connector;

  private final Terminal terminal;

  protected RootCommand(Map<String, String> environment, Terminal terminal) {
    this.connector = new Connector(environment, terminal);
    this.terminal = terminal;
  }

  /** Makes an idempotent call. */
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    try (AdminClient client = connect()) {
      return client.call(method, request);
    }
  }

  /** Prints a reply as a text or as JSON. */
  public void print(Message reply, Consumer<PrintWriter> text) {
    print(text, () -> ProtoJson.toJson(reply));
  }

  /** As {@link #print}, for one line of text. */
  public void printLine(Message reply, String line) {
    print(reply, out -> out.println(PlainText.printable(line)));
  }

  /**
   * As {@link #print}, for a list.
   *
   * @param isTruncated whether the node had more than its reply has
   */
  public void printList(Message reply, Table<?> list, boolean isTruncated) {
    print(reply, list::print);
    if (isTruncated && !isJson()) {
      printNote("the list is truncated after " + list.size() + "; narrow it with an option");
    }
  }

  /** Prints in the requested format. */
  public void print(Consumer<PrintWriter> table, Supplier<JsonElement> json) {
    PrintWriter out = spec.commandLine().getOut();
    switch (output) {
      case table -> table.accept(out);
      case json -> out.println(ProtoJson.print(json.get()));
    }
  }

  /**
   * Makes a change after which something is lost. Asks first if there is a terminal.
   *
   * @param request for the change, or with true only for its plan
   * @param loss what the change does, from the reply to the plan; null if there is nothing to lose
   * @param done what to print afterwards
   */
  public <Q, T extends Message> void delete(
      Deletion options,
      MethodDescriptor<Q, T> method,
      Function<Boolean, Q> request,
      Function<T, @Nullable String> loss,
      Function<T, String> done) {
    delete(options, method, request, loss, done, reply -> null);
  }

  /**
   * @param undo a second line that tells how to undo the change; null without one
   */
  public <Q, T extends Message> void delete(
      Deletion options,
      MethodDescriptor<Q, T> method,
      Function<Boolean, Q> request,
      Function<T, @Nullable String> loss,
      Function<T, String> done,
      Function<T, @Nullable String> undo) {
    try (AdminClient client = connect()) {
      if (options.plan || wouldAsk(options)) {
        T plan = client.call(method, request.apply(true));
        String lost = loss.apply(plan);
        if (options.plan) {
          printLine(plan, lost == null ? done.apply(plan) : "this would " + lost);
          return;
        }
        if (lost != null) {
          confirm(options, lost);
        }
      }
      T reply = client.call(method, request.apply(false));
      print(
          reply,
          out ->
              Stream.of(done.apply(reply), undo.apply(reply))
                  .filter(Objects::nonNull)
                  .map(PlainText::printable)
                  .forEach(out::println));
    }
  }

  /** Asks, if there is a terminal, and ends the command unless the user agrees. */
  public void confirm(Deletion options, String effect) {
    confirm(options, List.of(), effect);
  }

  /**
   * @param details the lines that the question shows below the effect
   */
  public void confirm(Deletion options, List<String> details, String effect) {
    if (wouldAsk(options) && !isConfirmed(details, effect)) {
      throw AdminException.failed("nothing has changed");
    }
  }

  /** Whether {@link #confirm} asks, so that a command needs the plan of its change first. */
  public boolean wouldAsk(Deletion options) {
    return !options.plan && !options.yes && terminal.isPresent();
  }

  private boolean isConfirmed(List<String> details, String loss) {
    String end =
        details.isEmpty()
            ? ". "
            : details.stream()
                .map(PlainText::printable)
                .collect(Collectors.joining("\n", ":\n", "\n"));
    String answer =
        terminal.ask(PlainText.printable("This will " + loss) + end + "Continue? [y/N] ", false);
    return answer != null && Set.of("y", "yes").contains(answer.strip().toLowerCase(Locale.ROOT));
  }

  public boolean isJson() {
    return output == Output.json;
  }

  /** Prints a note to the standard error. */
  public void printNote(String text) {
    spec.commandLine().getErr().println("quorate: " + PlainText.printable(text));
  }

  /** Says what the output since the last call lacks, and returns whether it lacks something. */
  public boolean reportGaps() {
    List<String> missing = connector.gaps().take();
    if (!missing.isEmpty()) {
      spec.commandLine().getOut().flush();
      printNote(Incomplete.describe(String.join(", ", missing)));
    }
    return !missing.isEmpty();
  }

  public AdminClient connect() {
    return connector.connect();
  }

  /** Reads a password from the terminal, without an echo. */
  public String ask(String question) {
    return connector.ask(question);
  }
}
