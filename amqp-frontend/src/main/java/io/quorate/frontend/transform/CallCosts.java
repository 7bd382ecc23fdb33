package io.quorate.frontend.transform;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.ast.CelExpr;
import dev.cel.runtime.CelEvaluationListener;
import io.quorate.raftqueue.pattern.Re2Cost;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the calls of an expression cost. CEL reports each value that it has computed, so the
 * operands of a call are known before the call runs. Immutable.
 */
final class CallCosts {
  /** These take one step, however large their operands are. */
  private static final Set<String> CHEAP = Set.of("_[_]", "_?_:_");

  /** Comparing so many characters is one unit of work. */
  private static final int COMPARED_AT_ONCE = 16;

  /** The units for compiling a regular expression, for each of its instructions. */
  private static final int COMPILATION = 4;

  /** A search with no more steps in the worst case is not worth counting. */
  private static final int SHORT_SEARCH = 50_000;

  /** A search in a text, which costs up to the product of both lengths. */
  private record Search(long textId, boolean isRegex, @Nullable String constant) {}

  private final Set<Long> operands = new HashSet<>();
  private final Set<Long> searched = new HashSet<>();

  /** By the id of the operand that is computed last. CEL does not report a constant pattern. */
  private final Map<Long, Search> searches = new HashMap<>();

  /**
   * @throws IllegalArgumentException if a constant regular expression is too costly
   */
  CallCosts(CelAbstractSyntaxTree tree) {
    visit(tree.getExpr());
  }

  private void visit(CelExpr part) {
    switch (part.getKind()) {
      case CALL -> add(part.call());
      case SELECT -> visit(part.select().operand());
      case LIST -> part.list().elements().forEach(this::visit);
      case MAP ->
          part.map()
              .entries()
              .forEach(entry -> List.of(entry.key(), entry.value()).forEach(this::visit));
      case STRUCT -> part.struct().entries().forEach(entry -> visit(entry.value()));
      default -> {
        // a name or a constant
      }
    }
  }

  private void add(CelExpr.CelCall call) {
    List<CelExpr> all = Stream.concat(call.target().stream(), call.args().stream()).toList();
    all.forEach(this::visit);
    if (!CHEAP.contains(call.function())) {
      all.forEach(operand -> operands.add(operand.id()));
    }
    boolean isRegex = call.function().equals("matches");
    if (isRegex || call.function().equals("contains")) {
      CelExpr sought = all.get(1);
      String constant =
          sought.getKind() == CelExpr.ExprKind.Kind.CONSTANT
              ? sought.constant().stringValue()
              : null;
      if (isRegex && constant != null) {
        requireAffordable(constant);
      }
      long textId = all.get(0).id();
      searched.add(textId);
      searches.put(constant == null ? sought.id() : textId, new Search(textId, isRegex, constant));
    }
  }

  private static void requireAffordable(String regex) {
    String problem = Re2Cost.problem(regex);
    if (problem != null) {
      throw new IllegalArgumentException("invalid regular expression: " + problem);
    }
  }

  /** Counts one evaluation, and stops it at the bound. */
  final class Meter implements CelEvaluationListener {
    private final Work work;
    private final Map<Long, String> texts = new HashMap<>();
    private @Nullable String problem;

    Meter(Work work) {
      this.work = work;
    }

    @Override
    public void callback(CelExpr part, Object value) {
      if (problem == null && operands.contains(part.id())) {
        try {
          count(part.id(), value);
        } catch (Transformation.FailedException | IllegalArgumentException e) {
          problem = String.valueOf(e.getMessage());
        }
      }
      if (problem != null) {
        throw new IllegalStateException(problem);
      }
    }

    private void count(long id, Object value) throws Transformation.FailedException {
      work.add(Expression.size(value, work.left()));
      if (searched.contains(id) && value instanceof String text) {
        texts.put(id, text);
      }
      Search search = searches.get(id);
      if (search != null && value instanceof String last) {
        String sought = Objects.requireNonNullElse(search.constant(), last);
        String text = texts.getOrDefault(search.textId(), "");
        long length = text.length();
        if (search.isRegex()) {
          requireAffordable(sought);
          long instructions = Re2Cost.instructions(sought);
          work.add(instructions * COMPILATION);
          work.add(
              instructions * length <= SHORT_SEARCH ? instructions * length : steps(sought, text));
        } else {
          work.add(Math.max(0, length - sought.length()) * sought.length() / COMPARED_AT_ONCE);
        }
      }
    }

    private long steps(String regex, String text) {
      try {
        return SearchSteps.count(Pattern.compile(regex), text, work.left());
      } catch (PatternSyntaxException e) {
        return 0; // CEL reports it
      }
    }

    /** CEL's logical operators swallow the exception that has stopped an operand. */
    void requireNotStopped() throws Transformation.FailedException {
      if (problem != null) {
        throw new Transformation.FailedException(problem);
      }
    }
  }
}
