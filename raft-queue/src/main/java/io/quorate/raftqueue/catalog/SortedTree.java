package io.quorate.raftqueue.catalog;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted map. A change takes logarithmic time, because the result shares all nodes
 * with this map but those on one path. It is an AVL tree.
 */
final class SortedTree<K, V> {

  private static final class Node<K, V> {
    final K key;
    final V value;
    final @Nullable Node<K, V> left;
    final @Nullable Node<K, V> right;
    final int height;
    final int size;

    Node(K key, V value, @Nullable Node<K, V> left, @Nullable Node<K, V> right) {
      this.key = key;
      this.value = value;
      this.left = left;
      this.right = right;
      this.height = 1 + Math.max(height(left), height(right));
      this.size = 1 + size(left) + size(right);
    }

    Node<K, V> between(@Nullable Node<K, V> lower, @Nullable Node<K, V> higher) {
      return new Node<>(key, value, lower, higher);
    }
  }

  private final Comparator<? super K> order;
  private final @Nullable Node<K, V> root;

  /** An empty map. */
  SortedTree(Comparator<? super K> order) {
    this(order, null);
  }

  private SortedTree(Comparator<? super K> order, @Nullable Node<K, V> root) {
    this.order = order;
    this.root = root;
  }

  private static int height(@Nullable Node<?, ?> node) {
    return node == null ? 0 : node.height;
  }

  private static int size(@Nullable Node<?, ?> node) {
    return node == null ? 0 : node.size;
  }

  int size() {
    return size(root);
  }

  @Nullable V get(K key) {
    Node<K, V> floor = floorNode(key);
    return floor != null && order.compare(key, floor.key) == 0 ? floor.value : null;
  }

  /** The value of the highest key that is not above this one. */
  @Nullable V floor(K key) {
    Node<K, V> floor = floorNode(key);
    return floor == null ? null : floor.value;
  }

  private @Nullable Node<K, V> floorNode(K key) {
    Node<K, V> floor = null;
    Node<K, V> node = root;
    while (node != null) {
      int side = order.compare(key, node.key);
      if (side == 0) {
        return node;
      } else if (side > 0) {
        floor = node;
      }
      node = side > 0 ? node.right : node.left;
    }
    return floor;
  }

  /**
   * Visits values in the order of their keys, for as long as the visitor returns true.
   *
   * @param from the lowest key to visit; null for all
   */
  void visit(@Nullable K from, Predicate<V> visitor) {
    visit(root, from, visitor);
  }

  private boolean visit(@Nullable Node<K, V> node, @Nullable K from, Predicate<V> visitor) {
    if (node == null) {
      return true;
    } else if (from != null && order.compare(node.key, from) < 0) {
      return visit(node.right, from, visitor);
    }
    return visit(node.left, from, visitor)
        && visitor.test(node.value)
        && visit(node.right, null, visitor);
  }

  // ---- changes

  /**
   * @param value null removes the key
   */
  SortedTree<K, V> with(K key, @Nullable V value) {
    return new SortedTree<>(order, with(root, key, value));
  }

  private @Nullable Node<K, V> with(@Nullable Node<K, V> node, K key, @Nullable V value) {
    if (node == null) {
      return value == null ? null : new Node<>(key, value, null, null);
    }
    int side = order.compare(key, node.key);
    if (side < 0) {
      return balanced(node, with(node.left, key, value), node.right);
    } else if (side > 0) {
      return balanced(node, node.left, with(node.right, key, value));
    } else if (value != null) {
      return new Node<>(key, value, node.left, node.right);
    } else if (node.right == null) {
      return node.left;
    }
    Node<K, V> next = node.right;
    while (next.left != null) {
      next = next.left;
    }
    return balanced(next, node.left, with(node.right, next.key, null));
  }

  /** Joins an entry and two trees whose heights differ by two at most. */
  private static <K, V> Node<K, V> balanced(
      Node<K, V> entry, @Nullable Node<K, V> left, @Nullable Node<K, V> right) {
    if (left != null && left.height > height(right) + 1) {
      Node<K, V> inner = left.right;
      return inner == null || inner.height <= height(left.left)
          ? left.between(left.left, entry.between(inner, right))
          : inner.between(left.between(left.left, inner.left), entry.between(inner.right, right));
    } else if (right != null && right.height > height(left) + 1) {
      Node<K, V> inner = right.left;
      return inner == null || inner.height <= height(right.right)
          ? right.between(entry.between(left, inner), right.right)
          : inner.between(entry.between(left, inner.left), right.between(inner.right, right.right));
    }
    return entry.between(left, right);
  }

  // ---- differences

  /**
   * Passes the earlier and the present value of each key whose value differs, in the order of the
   * keys. Subtrees that both maps share are passed over, so few changes take little time.
   */
  void forEachDifference(SortedTree<K, V> earlier, BiConsumer<@Nullable V, @Nullable V> action) {
    Deque<Node<K, V>> before = new ArrayDeque<>();
    Deque<Node<K, V>> now = new ArrayDeque<>();
    push(before, earlier.root);
    push(now, root);
    while (!before.isEmpty() || !now.isEmpty()) {
      Node<K, V> old = before.peek();
      Node<K, V> fresh = now.peek();
      if (old == fresh) {
        before.pop();
        now.pop();
      } else if (height(old) > 1 || height(fresh) > 1) {
        split(height(old) > height(fresh) ? before : now);
      } else {
        int side = old == null ? 1 : fresh == null ? -1 : order.compare(old.key, fresh.key);
        V oldValue = side <= 0 ? before.pop().value : null;
        V freshValue = side >= 0 ? now.pop().value : null;
        if (!Objects.equals(oldValue, freshValue)) {
          action.accept(oldValue, freshValue);
        }
      }
    }
  }

  /** Replaces the first tree by its three parts. */
  private static <K, V> void split(Deque<Node<K, V>> trees) {
    Node<K, V> first = trees.pop();
    push(trees, first.right);
    push(trees, first.between(null, null));
    push(trees, first.left);
  }

  private static <K, V> void push(Deque<Node<K, V>> trees, @Nullable Node<K, V> tree) {
    if (tree != null) {
      trees.push(tree);
    }
  }
}
