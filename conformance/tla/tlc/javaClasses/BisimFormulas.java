import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import tlc2.tool.ITool;
import tlc2.tool.liveness.LNNeg;
import tlc2.tool.liveness.LiveExprNode;
import tlc2.tool.liveness.Liveness;
import tlc2.tool.liveness.OrderOfSolution;
import tlc2.tool.liveness.PossibleErrorModel;
import tlc2.tool.liveness.TBGraph;
import tlc2.tool.liveness.TBGraphNode;
import tlc2.tool.liveness.TBPar;
import tlc2.util.Vect;

/**
 * TLC's own translation of "the behaviour is fair, and violates a property". This is the only class
 * that uses private members of TLC. If they are not as expected, it throws, and TLC searches instead.
 *
 * The translation is a list of alternatives. Each has a tableau over state predicates, and a list of
 * possible errors: the conditions that the steps of a violating cycle meet. The predicates in both
 * are Boolean combinations of leaves, such as ENABLED of a fair action.
 */
class BisimFormulas {
  /** A node of a tableau, with the letters that are consistent with it. */
  record TableauNode(boolean isInitial, BitSet letters, int[] successors) {}

  /** Every step of a cycle must have one of the letters, or else some step must. */
  record Condition(BitSet letters, boolean isForEveryStep) {}

  /**
   * A cycle must visit a tableau node of each of the `promises`, and meet all conditions of one of
   * the `errors`, which are sets of indexes into `conditions`.
   */
  record Alternative(
      List<TableauNode> tableau, List<BitSet> promises, List<Condition> conditions, List<BitSet> errors) {}

  /** The letters in which each leaf holds. */
  private record Reading(int letterCount, Function<LiveExprNode, BitSet> lettersOfLeaf) {
    BitSet all() {
      BitSet letters = new BitSet();
      letters.set(0, letterCount);
      return letters;
    }
  }

  final List<LiveExprNode> leaves = new ArrayList<>();
  private final OrderOfSolution[] solutions;

  BisimFormulas(ITool tool) {
    solutions = tool.livenessIsTrue() ? new OrderOfSolution[0] : Liveness.processLiveness(tool);
    Set<LiveExprNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    alternatives(
        0,
        leaf -> {
          if (seen.add(leaf)) leaves.add(leaf);
          return new BitSet();
        });
  }

  List<Alternative> alternatives(int letterCount, Function<LiveExprNode, BitSet> lettersOfLeaf) {
    Reading reading = new Reading(letterCount, lettersOfLeaf);
    List<Alternative> alternatives = new ArrayList<>();
    for (OrderOfSolution solution : solutions) {
      List<TableauNode> tableau = tableauOf(solution, reading);
      List<Condition> conditions = conditionsOf(solution, reading);
      alternatives.add(new Alternative(tableau, promisesOf(solution), conditions, errorsOf(solution)));
    }
    return alternatives;
  }

  private static List<TableauNode> tableauOf(OrderOfSolution solution, Reading reading) {
    if (!solution.hasTableau()) return List.of(new TableauNode(true, reading.all(), new int[] {0}));
    TBGraph tableau = solution.getTableau();
    List<TableauNode> nodes = new ArrayList<>();
    for (int index = 0; index < tableau.size(); index++) {
      TBGraphNode node = tableau.getNode(index);
      BitSet letters = reading.all();
      for (LiveExprNode predicate : (LiveExprNode[]) field(node, "statePreds"))
        letters.and(lettersOf(predicate, reading));
      int[] successors = new int[node.nextSize()];
      for (int i = 0; i < successors.length; i++) successors[i] = node.nextAt(i).getIndex();
      nodes.add(new TableauNode(index < tableau.getInitCnt(), letters, successors));
    }
    return nodes;
  }

  private static List<BitSet> promisesOf(OrderOfSolution solution) {
    List<BitSet> promises = new ArrayList<>();
    TBGraph tableau = solution.getTableau();
    // The class of a promise is not public.
    for (Object promise : (Object[]) solution.getPromises()) {
      BitSet nodes = new BitSet();
      for (int index = 0; index < tableau.size(); index++)
        nodes.set(index, fulfils(tableau.getNode(index).getPar(), promise));
      promises.add(nodes);
    }
    return promises;
  }

  /** Lists both conditions for each of TLC's actions, and then one for each of its state predicates. */
  private static List<Condition> conditionsOf(OrderOfSolution solution, Reading reading) {
    List<Condition> conditions = new ArrayList<>();
    for (LiveExprNode action : solution.getCheckAction()) {
      BitSet letters = lettersOf(action, reading);
      conditions.add(new Condition(letters, true));
      conditions.add(new Condition(letters, false));
    }
    for (LiveExprNode predicate : solution.getCheckState())
      conditions.add(new Condition(lettersOf(predicate, reading), false));
    return conditions;
  }

  private static List<BitSet> errorsOf(OrderOfSolution solution) {
    List<BitSet> errors = new ArrayList<>();
    int firstPredicate = 2 * solution.getCheckAction().length;
    for (PossibleErrorModel model : solution.getPems()) {
      BitSet error = new BitSet();
      for (int action : (int[]) field(model, "EAAction")) error.set(2 * action);
      for (int action : (int[]) field(model, "AEAction")) error.set(2 * action + 1);
      for (int predicate : (int[]) field(model, "AEState")) error.set(firstPredicate + predicate);
      errors.add(error);
    }
    return errors;
  }

  /** The letters in which a formula without temporal operators holds. Most of its classes are not public. */
  private static BitSet lettersOf(LiveExprNode formula, Reading reading) {
    BitSet letters = reading.all();
    String kind = formula.getClass().getSimpleName();
    switch (kind) {
      case "LNBool" -> letters.set(0, reading.letterCount, formula.eval(null, null, null));
      case "LNNeg" -> letters.andNot(lettersOf(((LNNeg) formula).getBody(), reading));
      case "LNConj" -> {
        for (LiveExprNode part : parts(formula, "conjs")) letters.and(lettersOf(part, reading));
      }
      case "LNDisj" -> {
        letters.clear();
        for (LiveExprNode part : parts(formula, "disjs")) letters.or(lettersOf(part, reading));
      }
      case "LNStateAST", "LNStateEnabled", "LNAction" -> letters.and(reading.lettersOfLeaf.apply(formula));
      default -> throw new IllegalStateException("TLC has a formula of the unknown kind " + kind);
    }
    return letters;
  }

  private static List<LiveExprNode> parts(LiveExprNode formula, String name) {
    Vect<?> vector = (Vect<?>) field(formula, name);
    List<LiveExprNode> parts = new ArrayList<>();
    for (int i = 0; i < vector.size(); i++) parts.add((LiveExprNode) vector.elementAt(i));
    return parts;
  }

  private static boolean fulfils(TBPar particle, Object promise) {
    try {
      Method method = TBPar.class.getDeclaredMethod("isFulfilling", promise.getClass());
      method.setAccessible(true);
      return (boolean) method.invoke(particle, promise);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("this version of TLC lacks the method isFulfilling");
    }
  }

  private static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("this version of TLC lacks the field " + name);
    }
  }
}
