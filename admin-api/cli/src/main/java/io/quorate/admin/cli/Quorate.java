package io.quorate.admin.cli;

import io.quorate.admin.cli.backup.BackupCommand;
import io.quorate.admin.cli.backup.TrashCommand;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.Connector;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.client.Startup;
import io.quorate.admin.cli.cluster.AuditCommand;
import io.quorate.admin.cli.cluster.ClusterCommand;
import io.quorate.admin.cli.cluster.DoctorCommand;
import io.quorate.admin.cli.cluster.NodeCommand;
import io.quorate.admin.cli.cluster.ReportCommand;
import io.quorate.admin.cli.cluster.SettingsCommand;
import io.quorate.admin.cli.cluster.ShardCommand;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.definitions.BridgeCommand;
import io.quorate.admin.cli.definitions.DefinitionsCommand;
import io.quorate.admin.cli.definitions.MigrateCommand;
import io.quorate.admin.cli.definitions.PolicyCommand;
import io.quorate.admin.cli.definitions.UserCommand;
import io.quorate.admin.cli.definitions.VhostCommand;
import io.quorate.admin.cli.flow.BindingCommand;
import io.quorate.admin.cli.flow.ChannelCommand;
import io.quorate.admin.cli.flow.ConnectionCommand;
import io.quorate.admin.cli.flow.ConsumerCommand;
import io.quorate.admin.cli.flow.ExchangeCommand;
import io.quorate.admin.cli.flow.MapCommand;
import io.quorate.admin.cli.queue.MessageCommand;
import io.quorate.admin.cli.queue.QueueCommand;
import io.quorate.admin.cli.queue.StreamCommand;
import io.quorate.admin.cli.queue.TopCommand;
import io.quorate.admin.cli.text.Screen;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/** The command {@code quorate}: inspects and administers a cluster through any of its nodes. */
@Command(
    name = "quorate",
    description = "Inspect and administer a Quorate cluster through any of its nodes.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT,
    versionProvider = Quorate.Version.class,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:The command has done all its work.",
      "1:It was refused, has failed, has done only a part, or has not ended in time.",
      "2:The command line is invalid; nothing was sent.",
      "3:No node replied in time.",
      "4:The output is incomplete, because a node or a shard did not reply."
    },
    optionListHeading = "%nOptions:%n",
    commandListHeading = "%nCommands:%n",
    parameterListHeading = "%nParameters:%n",
    footerHeading = "%nExamples:%n",
    footer = {
      "  quorate cluster status",
      "  quorate queue list --filter 'ready>1000 consumers=0'",
      "  quorate queue show orders.paid --output json",
      "  quorate policy set events '^events' message-ttl=60000",
      "  quorate user add alice --tag administrator",
      "  quorate user grant alice / --read '^orders'",
      "  quorate definitions import rabbitmq.json --plan",
      "  quorate shard transfer-leader 0 2",
      "  quorate --endpoint 10.0.0.1:7671,10.0.0.2:7671 shard list"
    })
public final class Quorate extends RootCommand implements Runnable {

  /** The environment variable that names the endpoints. */
  public static final String ENVIRONMENT_VARIABLE = Connector.ENDPOINTS_VARIABLE;

  private static final List<Class<?>> COMMANDS =
      List.of(
          ClusterCommand.class,
          NodeCommand.class,
          ShardCommand.class,
          QueueCommand.class,
          StreamCommand.class,
          TrashCommand.class,
          ExchangeCommand.class,
          BindingCommand.class,
          ConnectionCommand.class,
          ChannelCommand.class,
          ConsumerCommand.class,
          MessageCommand.class,
          TopCommand.class,
          MapCommand.class,
          AuditCommand.class,
          DoctorCommand.class,
          ReportCommand.class,
          SettingsCommand.class,
          PolicyCommand.class,
          BridgeCommand.class,
          UserCommand.class,
          VhostCommand.class,
          DefinitionsCommand.class,
          BackupCommand.class,
          MigrateCommand.class,
          CompletionCommand.class);

  @Option(
      names = "--watch",
      paramLabel = "SECONDS",
      arity = "0..1",
      preprocessor = OptionalSeconds.class,
      scope = ScopeType.INHERIT,
      description =
          "Repeat a command that lists or shows something, until Ctrl-C; every two seconds without"
              + " a number.")
  private @Nullable Integer watchSeconds;

  Quorate(Map<String, String> environment, Terminal terminal) {
    super(environment, terminal);
  }

  /** The next argument is the value only if it is a number: it can be the name of a queue. */
  static final class OptionalSeconds implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> args, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      if (args.isEmpty() || (!args.peek().matches("\\d+") && !info.containsKey("separator"))) {
        args.push(Long.toString(Watch.DEFAULT.toSeconds()));
      }
      return false;
    }
  }

  /** The time between two outputs; null for a single one. */
  @Nullable Duration watch() {
    if (watchSeconds != null && watchSeconds < 1) {
      throw new ParameterException(
          spec.commandLine(), "invalid --watch: expected 1 or more, got " + watchSeconds);
    }
    return watchSeconds == null ? null : Duration.ofSeconds(watchSeconds);
  }

  /** Shortens the start of commands. Only for a process that runs nothing else. */
  public static void prepareProcess() {
    Startup.prepare();
  }

  /** Runs the command and exits with its code. */
  public static void main(String[] args) {
    prepareProcess();
    PrintWriter out = new PrintWriter(System.out, false, StandardCharsets.UTF_8);
    PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
    System.exit(run(args, out, err, System.getenv(), Terminal.ofProcess()));
  }

  /**
   * Runs the command in this process, without a terminal.
   *
   * @return the exit code, see {@link ExitCodes}
   */
  public static int run(
      String[] args, PrintWriter out, PrintWriter err, Map<String, String> environment) {
    return run(args, out, err, environment, Terminal.NONE);
  }

  /** As the other {@code run}, with a terminal that shows the output. */
  public static int run(
      String[] args,
      PrintWriter out,
      PrintWriter err,
      Map<String, String> environment,
      Terminal terminal) {
    Quorate root = new Quorate(environment, terminal);
    CommandLine line = new CommandLine(root);
    addCommands(line, List.of(args));
    boolean hasColours =
        terminal.isPresent()
            && environment.getOrDefault("NO_COLOR", "").isEmpty()
            && !"dumb".equals(environment.get("TERM"));
    line.setOut(new Screen(out, terminal.isPresent() ? terminal.size().columns() : 0, hasColours))
        .setErr(err)
        .setExecutionStrategy(new Watch(root, terminal, out))
        .setExpandAtFiles(false)
        .setAllowSubcommandsAsOptionParameters(true) // a user can have the name "user"
        .setParameterExceptionHandler(Quorate::usage)
        .setExecutionExceptionHandler(Quorate::failed);
    int code = line.execute(Dashes.prepare(line, List.of(args)));
    line.getOut().flush();
    if (out.checkError()) {
      err.println("quorate: the output could not be written; that undoes no change");
      code = code == ExitCodes.OK ? ExitCodes.FAILED : code;
    }
    err.flush();
    return code;
  }

  /** The definitions of all commands, with their options and examples. */
  public static CommandSpec definitions() {
    CommandLine line = new CommandLine(new Quorate(Map.of(), Terminal.NONE));
    addCommands(line, List.of("--help"));
    return line.getCommandSpec();
  }

  /**
   * Adds only the commands that the arguments name: picocli inspects each one by reflection.
   * Completion and the help of the root list all commands.
   */
  private static void addCommands(CommandLine root, List<String> args) {
    boolean asksForHelp = false;
    for (String arg : args) {
      asksForHelp |= arg.startsWith("--help") || arg.startsWith("-h") || arg.startsWith("-Vh");
    }
    boolean needsAll = args.contains("completion") || (asksForHelp && !isCommand(args.get(0)));
    for (Class<?> command : COMMANDS) {
      if (needsAll || args.contains(nameOf(command))) {
        CommandLine group = new CommandLine(command);
        if (!group.getCommandSpec().isAddMethodSubcommands()) {
          addMethods(group, command, needsAll ? List.of() : args);
        }
        root.addSubcommand(group);
      }
    }
  }

  /** Gives a large group only the command that follows its name, or all if none does. */
  private static void addMethods(CommandLine group, Class<?> type, List<String> args) {
    int next = args.indexOf(group.getCommandName()) + 1;
    List<Method> methods = CommandLine.getCommandMethods(type, null);
    for (Method method : methods) {
      if (next < args.size() && args.get(next).equals(method.getAnnotation(Command.class).name())) {
        group.addSubcommand(method);
        return;
      }
    }
    methods.forEach(group::addSubcommand);
  }

  private static boolean isCommand(String word) {
    return COMMANDS.stream().map(Quorate::nameOf).anyMatch(word::equals);
  }

  private static String nameOf(Class<?> command) {
    return command.getAnnotation(Command.class).name();
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "missing command: expected cluster, node, shard, queue, stream, trash, exchange, binding, connection,"
            + " channel, consumer, message, top, audit, report, policy, bridge, user, vhost, definitions, backup or migrate");
  }

  private static int usage(ParameterException e, String[] args) {
    String command = e.getCommandLine().getCommandSpec().qualifiedName();
    String hint =
        e instanceof UnmatchedArgumentException unmatched && e.getCommandLine().getParent() == null
            ? RabbitMqHints.of(unmatched.getUnmatched().get(0))
            : null;
    if (hint != null) {
      e.getCommandLine().getErr().println("quorate: " + hint);
      return ExitCodes.USAGE;
    }
    String text = Dashes.explain(e).lines().map(String::strip).collect(Collectors.joining(" "));
    e.getCommandLine()
        .getErr()
        .println("quorate: " + PlainText.printable(text) + "; see " + command + " --help");
    return ExitCodes.USAGE;
  }

  private static int failed(Exception e, CommandLine line, CommandLine.ParseResult parsed)
      throws Exception {
    if (e instanceof AdminException refusal) {
      line.getErr().println("quorate: " + PlainText.printable(refusal.text()));
      return refusal.exitCode();
    }
    throw e;
  }

  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"quorate " + Release.THIS.version()};
    }
  }
}
