package io.quorate.admin.cli.definitions;

import static io.quorate.raftqueue.system.PlainText.shellWord;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.command.ImpactLines;
import io.quorate.admin.cli.command.TypedValues;
import io.quorate.admin.v1.DefinitionDifference;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.admin.v1.FormerPolicy;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The commands that bring back what an apply has removed. The trash has its queues and exchanges,
 * and keeps no policy and no single binding.
 */
final class RemovalUndo {

  private RemovalUndo() {}

  /** In the opposite order of the removals, each command finds what it refers to. */
  static void print(DefinitionsDiff diff, PrintWriter out) {
    List<DefinitionDifference> removals = new ArrayList<>(diff.getDifferencesList());
    removals.removeIf(one -> !one.getAction().equals("remove"));
    Collections.reverse(removals);
    List<String> lines = new ArrayList<>(removals.stream().flatMap(RemovalUndo::lines).toList());
    if (removals.size() < diff.getRemoved()) {
      lines.add("# for the further ones, see 'quorate trash list', and apply the former file");
    }
    if (!lines.isEmpty()) {
      out.println("to undo the removals:");
      lines.forEach(line -> out.println("  " + PlainText.printable(line)));
    }
  }

  private static Stream<String> lines(DefinitionDifference one) {
    if (one.getKind().equals("policy")) {
      return Stream.of(ImpactLines.command(policy(one)));
    } else if (one.getKind().equals("binding")) {
      return one.getIsImplied() ? Stream.empty() : Stream.of(binding(one));
    } else if (!one.getUndo().getEntry().isEmpty()) {
      return Stream.of("quorate trash restore --id " + one.getUndo().getEntry());
    }
    return one.getUndo().getObstacle().isEmpty()
        ? Stream.of("# for the %s, see 'quorate trash list'".formatted(one.getText()))
        : Stream.empty();
  }

  /** The old values of the fields whose names begin with a prefix, without that prefix. */
  private static Struct fields(DefinitionDifference one, String prefix) {
    Struct.Builder table = Struct.newBuilder();
    one.getFieldsList().stream()
        .filter(field -> field.getName().startsWith(prefix))
        .forEach(
            field ->
                table.putFields(field.getName().substring(prefix.length()), field.getOldValue()));
    return table.build();
  }

  private static FormerPolicy policy(DefinitionDifference one) {
    Struct all = fields(one, "");
    return FormerPolicy.newBuilder()
        .setVhost(one.getVhost())
        .setName(one.getName())
        .setPattern(all.getFieldsOrThrow("pattern").getStringValue())
        .setAppliesTo(all.getFieldsOrThrow("apply-to").getStringValue())
        .setPriority((int) all.getFieldsOrThrow("priority").getNumberValue())
        .setDefinition(fields(one, "definition."))
        .build();
  }

  private static String binding(DefinitionDifference one) {
    StringBuilder command = new StringBuilder("quorate binding add");
    command.append(PlainText.vhostOption(one.getVhost()));
    command.append(one.getToExchange() ? " --to-exchange" : "");
    for (Map.Entry<String, Value> argument : fields(one, "arguments.").getFieldsMap().entrySet()) {
      String name = argument.getKey();
      String text = String.valueOf(Structs.toObject(argument.getValue()));
      boolean isTyped = TypedValues.ofHeader(name, text).equals(argument.getValue());
      if (name.contains("=") || !(isTyped || argument.getValue().hasStringValue())) {
        return "# only a file can give the %s its arguments".formatted(one.getText());
      }
      command.append(isTyped ? " --argument=" : " --text-argument=");
      command.append(shellWord(name + "=" + text));
    }
    String key = fields(one, "").getFieldsOrThrow("routing_key").getStringValue();
    List<String> operands = List.of(one.getSource(), one.getName(), key);
    command.append(operands.stream().anyMatch(word -> word.startsWith("-")) ? " --" : "");
    operands.forEach(word -> command.append(' ').append(shellWord(word)));
    return command.toString();
  }
}
