package io.quorate.frontend.transform;

import com.google.common.primitives.UnsignedLong;
import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.CelOptions;
import dev.cel.common.CelValidationException;
import dev.cel.common.types.MapType;
import dev.cel.common.types.SimpleType;
import dev.cel.common.values.CelByteString;
import dev.cel.common.values.NullValue;
import dev.cel.compiler.CelCompiler;
import dev.cel.compiler.CelCompilerFactory;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelRuntimeFactory;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An expression in CEL (Common Expression Language). Without CEL's macros for lists it has no
 * loops, and {@link CallCosts} bounds the work of its calls.
 */
final class Expression {

  /** The memory of a result is at most this number times that of the message. */
  private static final int MAX_LENGTH = 500;

  private static final Pattern WORD_END = Pattern.compile("\\W+");
  private static final int MAX_DEPTH = 50;
  private static final int MAX_REGEX = 1_000;

  private static final CelOptions OPTIONS =
      CelOptions.current()
          .maxExpressionCodePointSize(MAX_LENGTH)
          .maxParseRecursionDepth(MAX_DEPTH)
          .maxRegexProgramSize(MAX_REGEX)
          .enableHeterogeneousNumericComparisons(true)
          .build();

  private static final CelCompiler COMPILER =
      CelCompilerFactory.standardCelCompilerBuilder()
          .setOptions(OPTIONS)
          .setStandardMacros(CelStandardMacro.HAS)
          .addVar("headers", MapType.create(SimpleType.STRING, SimpleType.DYN))
          .addVar("properties", MapType.create(SimpleType.STRING, SimpleType.DYN))
          .addVar("body", SimpleType.DYN)
          .addVar("exchange", SimpleType.STRING)
          .addVar("routing_key", SimpleType.STRING)
          .build();

  private static final CelRuntime RUNTIME =
      CelRuntimeFactory.plannerRuntimeBuilder().setOptions(OPTIONS).build();

  private final String text;
  private final CelRuntime.Program program;
  private final CallCosts costs;

  /** The variables that it may read. */
  private final Set<String> variables;

  private Expression(String text, CelAbstractSyntaxTree tree) throws CelEvaluationException {
    this.text = text;
    this.costs = new CallCosts(tree);
    this.program = RUNTIME.createProgram(tree);
    this.variables = new HashSet<>(List.of(WORD_END.split(text)));
  }

  /**
   * @throws IllegalArgumentException if it is invalid; the text tells why
   */
  static Expression compile(String text) {
    try {
      return new Expression(text.strip(), COMPILER.compile(text.strip()).getAst());
    } catch (CelValidationException | CelEvaluationException e) {
      throw new IllegalArgumentException(
          "invalid expression '" + text.strip() + "': " + firstLine(e), e);
    }
  }

  private static String firstLine(Exception e) {
    return String.valueOf(e.getMessage())
        .lines()
        .findFirst()
        .orElse("")
        .replace("ERROR: <input>:", "");
  }

  /** Whether it may read a variable. */
  boolean reads(String variable) {
    return variables.contains(variable);
  }

  /**
   * @param variables as {@link #toCel} converts them
   * @param maxBytes of the result
   * @return for {@link #fromCel}
   */
  @Nullable Object evaluate(Map<String, Object> variables, int maxBytes, Work work)
      throws Transformation.FailedException {
    CallCosts.Meter meter = costs.new Meter(work);
    try {
      Object result = program.trace(variables, meter);
      meter.requireNotStopped();
      if (size(result, maxBytes) > maxBytes) {
        throw new Transformation.FailedException(
            "the result of '" + text + "' is too large: expected at most " + maxBytes + " bytes");
      }
      return result;
    } catch (CelEvaluationException e) {
      meter.requireNotStopped();
      throw new Transformation.FailedException("'" + text + "': " + firstLine(e));
    }
  }

  // ---- values

  /**
   * A copy of a value as expressions see it. CEL has integers of 64 bits and double numbers, and
   * octets are a text here.
   *
   * @param originals gets the values that this changes, by the identity of the new ones
   */
  static Object toCel(@Nullable Object value, IdentityHashMap<Object, Object> originals) {
    if (value == null) {
      return NullValue.NULL_VALUE;
    }
    if (value instanceof Map<?, ?> map) {
      Map<String, Object> converted = new LinkedHashMap<>();
      map.forEach(
          (name, element) -> converted.put(String.valueOf(name), toCel(element, originals)));
      return converted;
    }
    if (value instanceof List<?> list) {
      List<Object> converted = new ArrayList<>();
      list.forEach(element -> converted.add(toCel(element, originals)));
      return converted;
    }
    if (value instanceof Date date) {
      return date.toInstant();
    }
    if (value instanceof Integer || value instanceof Short || value instanceof Byte) {
      return ((Number) value).longValue();
    }
    Object converted = value;
    if (value instanceof byte[] octets) {
      converted = new String(octets, StandardCharsets.UTF_8);
    } else if (value instanceof Number number && !(value instanceof Long)) {
      converted = number.doubleValue();
    }
    if (converted != value) {
      originals.put(converted, value);
    }
    return converted;
  }

  /**
   * The inverse of {@link #toCel}, as a copy.
   *
   * @param originals of the values that are to stay as they were
   */
  static @Nullable Object fromCel(@Nullable Object value, IdentityHashMap<Object, Object> originals)
      throws Transformation.FailedException {
    if (value == null || value instanceof NullValue) {
      return null;
    }
    if (value instanceof Map<?, ?> map) {
      Map<String, @Nullable Object> converted = new LinkedHashMap<>();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        converted.put(String.valueOf(entry.getKey()), fromCel(entry.getValue(), originals));
      }
      return converted;
    }
    if (value instanceof List<?> list) {
      List<@Nullable Object> converted = new ArrayList<>();
      for (Object element : list) {
        converted.add(fromCel(element, originals));
      }
      return converted;
    }
    if (value instanceof UnsignedLong unsigned) {
      return unsigned.longValue();
    }
    if (value instanceof Instant instant) {
      return Date.from(instant);
    }
    if (value instanceof String
        || value instanceof Boolean
        || value instanceof Long
        || value instanceof Double) {
      return originals.getOrDefault(value, value);
    }
    throw new Transformation.FailedException(
        "expected a string, a number, a boolean, a time, a map or a list, got "
            + value.getClass().getSimpleName());
  }

  /** About the bytes of a value; the count ends beyond {@code max}. */
  static long size(@Nullable Object value, long max) {
    if (value instanceof String text) {
      return text.length();
    }
    if (value instanceof CelByteString octets) {
      return octets.size();
    }
    if (value instanceof byte[] octets) {
      return octets.length;
    }
    long size = Long.BYTES;
    if (value instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        size += size(entry.getKey(), max) + size(entry.getValue(), max - size);
        if (size > max) {
          break;
        }
      }
    } else if (value instanceof List<?> list) {
      for (Object element : list) {
        size += size(element, max - size);
        if (size > max) {
          break;
        }
      }
    }
    return size;
  }
}
