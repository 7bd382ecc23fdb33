package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.MqttBinding;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Bindings of a topic exchange. Keys are words separated by dots; in a pattern {@code *} matches
 * one word and {@code #} any number of words. The empty key has no words. Other empty words count.
 *
 * <p>An {@link MqttBinding} matches as its filter does: a leading wildcard matches no key that
 * begins with a dollar sign, and all of a long filter counts.
 *
 * <p>Matching follows all reachable nodes in parallel, word by word, and visits each node at most
 * once per word. Backtracking would take exponential time for patterns such as {@code #.a.#.a.#}.
 */
final class TopicTrie implements BindingIndex {

  private static final class Node {
    final boolean isHash;

    /** Whether an ancestor is a hash: the node can be reached at several words. */
    final boolean underHash;

    /** Children by word, without the wildcards; null if there are none. */
    @Nullable Map<String, Node> children;

    @Nullable Node star;
    @Nullable Node hash;
    @Nullable DestinationSet destinations;
    @Nullable LongFilters longFilters;

    Node(@Nullable Node parent, boolean isHash) {
      this.isHash = isHash;
      this.underHash = parent != null && (parent.isHash || parent.underHash);
    }

    @Nullable Node child(String word) {
      return switch (word) {
        case "*" -> star;
        case "#" -> hash;
        default -> children == null ? null : children.get(word);
      };
    }

    Node childOrNew(String word) {
      Node known = child(word);
      if (known != null) {
        return known;
      }
      Node created = new Node(this, word.equals("#"));
      switch (word) {
        case "*" -> star = created;
        case "#" -> hash = created;
        default -> {
          if (children == null) {
            children = new HashMap<>(2);
          }
          children.put(word, created);
        }
      }
      return created;
    }

    void removeChild(String word) {
      switch (word) {
        case "*" -> star = null;
        case "#" -> hash = null;
        default -> {
          if (children != null && children.remove(word) != null && children.isEmpty()) {
            children = null;
          }
        }
      }
    }

    boolean isEmpty() {
      return destinations == null && longFilters == null && isLeaf();
    }

    void bind(@Nullable String longKey, Destination destination) {
      if (longKey == null) {
        destinations = destinations == null ? new DestinationSet() : destinations;
        destinations.add(destination);
      } else {
        longFilters = longFilters == null ? new LongFilters() : longFilters;
        longFilters.add(longKey, destination);
      }
    }

    void unbind(String routingKey, @Nullable String longKey, Destination destination) {
      if (longKey == null) {
        DestinationSet left = require(destinations, routingKey);
        left.remove(destination);
        destinations = left.isEmpty() ? null : left;
      } else {
        LongFilters left = require(longFilters, routingKey);
        left.remove(longKey, destination);
        longFilters = left.isEmpty() ? null : left;
      }
    }

    /** Adds the destinations of the bindings that end here. */
    void collect(String[] words, List<Routes> found, IntConsumer onSteps) {
      if (destinations != null) {
        found.add(destinations.routes());
      }
      if (longFilters != null) {
        longFilters.match(words, found, onSteps);
      }
    }

    boolean isLeaf() {
      return children == null && star == null && hash == null;
    }
  }

  /** The matching of one message. */
  private static final class Walk {
    List<Node> active = new ArrayList<>();
    private List<Node> next = new ArrayList<>();

    /** The active hash nodes under hash nodes. They remain active. */
    private @Nullable Set<Node> nestedHashes;

    void enter(Node node) {
      next.add(node);
      Node hash = node.hash;
      if (hash != null && (!hash.underHash || enterNestedHash(hash))) {
        enter(hash);
      }
    }

    private boolean enterNestedHash(Node hash) {
      if (nestedHashes == null) {
        nestedHashes = Collections.newSetFromMap(new IdentityHashMap<>());
      }
      return nestedHashes.add(hash);
    }

    void step(String word) {
      for (Node node : active) {
        if (node.isHash) {
          next.add(node);
        }
        if (node.star != null) {
          enter(node.star);
        }
        // The words of a message are no wildcards.
        Node child = node.children == null ? null : node.children.get(word);
        if (child != null) {
          enter(child);
        }
      }
      swap();
    }

    /** A hash that ends its patterns matches whatever follows, so it needs no further visits. */
    void retireLastHashes(String[] words, List<Routes> found, IntConsumer onSteps) {
      for (Node node : active) {
        if (node.isHash && node.isLeaf()) {
          node.collect(words, found, onSteps);
        } else {
          next.add(node);
        }
      }
      swap();
    }

    void swap() {
      List<Node> done = active;
      active = next;
      done.clear();
      next = done;
    }
  }

  /** A topic of MQTT can have thousands of words. */
  private static final int WORDS_OF_A_STRETCH = 32;

  private static final String[] NO_WORDS = {};

  private final Node root = new Node(null, false);

  /** The root of the MQTT filters that begin with a wildcard. */
  private final Node mqttWildcards = new Node(null, false);

  private Node rootOf(String[] words, Arguments arguments) {
    // The key has a wildcard in place of a first level that is too long for it.
    String longKey = MqttBinding.longKey(arguments.table());
    boolean isForDollar = longKey != null && longKey.startsWith("$");
    boolean hasLeadingWildcard = words.length > 0 && (words[0].equals("*") || words[0].equals("#"));
    return hasLeadingWildcard && !isForDollar && MqttBinding.isOne(arguments.table())
        ? mqttWildcards
        : root;
  }

  @Override
  public void add(String routingKey, Arguments arguments, Destination destination) {
    String[] words = words(routingKey);
    Node node = rootOf(words, arguments);
    for (String word : words) {
      node = node.childOrNew(word);
    }
    node.bind(MqttBinding.longKey(arguments.table()), destination);
  }

  @Override
  public void remove(String routingKey, Arguments arguments, Destination destination) {
    String[] words = words(routingKey);
    Node[] path = new Node[words.length + 1];
    path[0] = rootOf(words, arguments);
    for (int i = 0; i < words.length; i++) {
      path[i + 1] = require(path[i].child(words[i]), routingKey);
    }
    path[words.length].unbind(routingKey, MqttBinding.longKey(arguments.table()), destination);
    for (int i = words.length; i > 0 && path[i].isEmpty(); i--) {
      path[i - 1].removeChild(words[i - 1]);
    }
  }

  @Override
  public void match(String routingKey, MessageView message, List<Routes> found) {
    match(routingKey, found, message::onSteps);
  }

  /**
   * @param onVisited gets the number of visited nodes after each word: the cost of the match
   */
  void match(String routingKey, List<Routes> found, IntConsumer onVisited) {
    Walk walk = new Walk();
    walk.enter(root);
    if (!mqttWildcards.isEmpty() && !routingKey.startsWith("$")) {
      walk.enter(mqttWildcards);
    }
    walk.swap();
    onVisited.accept(walk.active.size());
    String[] words = words(routingKey);
    for (int i = 0; i < words.length && !walk.active.isEmpty(); i++) {
      walk.step(words[i]);
      onVisited.accept(walk.active.size());
      if ((i + 1) % WORDS_OF_A_STRETCH == 0) {
        walk.retireLastHashes(words, found, onVisited);
      }
    }
    for (Node node : walk.active) {
      node.collect(words, found, onVisited);
    }
  }

  boolean isEmpty() {
    return root.isEmpty() && mqttWildcards.isEmpty();
  }

  private static String[] words(String key) {
    return key.isEmpty() ? NO_WORDS : key.split("\\.", -1);
  }

  private static <T> T require(@Nullable T part, String routingKey) {
    if (part == null) {
      throw new IllegalStateException("no binding with pattern '" + routingKey + "'");
    }
    return part;
  }
}
