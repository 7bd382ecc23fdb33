package io.quorate.amqp10;

import org.jspecify.annotations.Nullable;

/** What the operators of selectors make of values. Null stands for unknown. */
final class SelectorValues {

  // in patterns of LIKE
  static final int ANY_TEXT = -1;
  static final int ANY_CHARACTER = -2;

  private SelectorValues() {}

  /**
   * @param decisive the value of one side that decides: true for OR, false for AND
   */
  static @Nullable Object join(
      boolean decisive, @Nullable Object left, @Nullable Object right) {
    if (left instanceof Boolean a && a == decisive || right instanceof Boolean b && b == decisive) {
      return decisive;
    }
    return left instanceof Boolean && right instanceof Boolean ? (Object) !decisive : null;
  }

  /** Values of different types are neither equal nor different. */
  static @Nullable Object compare(
      @Nullable Object left, String operator, @Nullable Object right) {
    if (left == null || right == null) {
      return null;
    }
    if (left instanceof Number a && right instanceof Number b) {
      double difference =
          isExact(a) && isExact(b)
              ? Long.compare(a.longValue(), b.longValue())
              : a.doubleValue() - b.doubleValue();
      return switch (operator) {
        case "=" -> difference == 0;
        case "<>" -> difference != 0;
        case "<" -> difference < 0;
        case "<=" -> difference <= 0;
        case ">" -> difference > 0;
        default -> difference >= 0;
      };
    }
    return left.getClass() == right.getClass()
        && (operator.equals("=")
            ? left.equals(right)
            : operator.equals("<>") && !left.equals(right));
  }

  private static boolean isExact(Number number) {
    return !(number instanceof Double || number instanceof Float);
  }

  static @Nullable Object calculate(
      @Nullable Object left, String operator, @Nullable Object right) {
    if (!(left instanceof Number a) || !(right instanceof Number b)) {
      return null;
    }
    if (isExact(a) && isExact(b)) {
      long divisor = b.longValue();
      return switch (operator) {
        case "+" -> a.longValue() + divisor;
        case "-" -> a.longValue() - divisor;
        case "*" -> a.longValue() * divisor;
        default -> divisor == 0 ? null : (Object) (a.longValue() / divisor);
      };
    }
    return switch (operator) {
      case "+" -> a.doubleValue() + b.doubleValue();
      case "-" -> a.doubleValue() - b.doubleValue();
      case "*" -> a.doubleValue() * b.doubleValue();
      default -> a.doubleValue() / b.doubleValue();
    };
  }

  /** Needs no more steps than the product of the lengths. */
  static boolean isLike(String text, int[] signs) {
    int at = 0;
    int sign = 0;
    // the last ANY_TEXT, and where what follows it was looked for
    int anyText = -1;
    int lookedAt = 0;
    while (at < text.length()) {
      if (sign < signs.length && signs[sign] == ANY_TEXT) {
        anyText = sign++;
        lookedAt = at;
      } else if (sign < signs.length
          && (signs[sign] == ANY_CHARACTER || signs[sign] == text.charAt(at))) {
        sign++;
        at++;
      } else if (anyText >= 0) {
        sign = anyText + 1;
        at = ++lookedAt;
      } else {
        return false;
      }
    }
    while (sign < signs.length && signs[sign] == ANY_TEXT) {
      sign++;
    }
    return sign == signs.length;
  }
}
