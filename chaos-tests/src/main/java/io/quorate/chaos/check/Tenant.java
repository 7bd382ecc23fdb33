package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The messages of one tenant in one queue, in the order of publishing.
 *
 * @param arguments of the queue, as its declaration has them
 */
record Tenant(String queue, int number, String arguments, List<MessageHistory> messages) {

  /** Those of the queues that were declared with an argument. */
  static List<Tenant> with(History history, String argument) {
    Map<String, String> queues = new TreeMap<>();
    for (Operation declaration : history.all(Kind.DECLARE_QUEUE)) {
      if (declaration.detail().contains(argument + "=")) {
        queues.put(declaration.target(), declaration.detail());
      }
    }
    List<Tenant> tenants = new ArrayList<>();
    queues.forEach(
        (queue, arguments) ->
            history.messages().stream()
                .filter(message -> message.queue().equals(queue))
                .collect(
                    Collectors.groupingBy(
                        message -> message.message().tenant(), TreeMap::new, Collectors.toList()))
                .forEach((number, own) -> tenants.add(new Tenant(queue, number, arguments, own))));
    return tenants;
  }

  /** The value of an argument. A queue without it has no such cap. */
  int cap(String argument) {
    Matcher value = Pattern.compile(argument + "=(\\d+)").matcher(arguments);
    return value.find() ? Integer.parseInt(value.group(1)) : Integer.MAX_VALUE;
  }

  int maxUnacked() {
    return cap(Event.TENANT_MAX_UNACKED);
  }

  /** In the order of their arrival. */
  List<Operation> deliveries() {
    return messages.stream()
        .flatMap(message -> message.deliveries().stream())
        .sorted(Comparator.comparingLong(Operation::end))
        .toList();
  }

  /** Whether a message has certainly entered its queue. */
  static boolean hasEntered(MessageHistory message) {
    Operation publish = message.publish();
    return (publish != null && publish.ok()) || !message.deliveries().isEmpty();
  }

  /** When a message can first have left its queue; the end of time if it cannot. */
  static long earliestExit(MessageHistory message) {
    return message.acknowledgements().stream()
        .filter(answer -> answer.kind() != Kind.REQUEUE)
        .mapToLong(Operation::start)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  @Override
  public String toString() {
    return "tenant " + number + " of " + queue;
  }
}
