import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Searches the product of a graph and one of TLC's tableaus for a cycle that violates a property. It
 * shares no translation, automaton or code with the engine's search for cycles.
 */
class BisimCycles {
  /** A part of the product, with the tableau's node of each of its nodes. */
  private record Part(BisimGraph graph, BisimGraph.Ints tableauNodes) {
    Part() {
      this(new BisimGraph(), new BisimGraph.Ints());
    }
  }

  private final BisimFormulas.Alternative alternative;

  BisimCycles(BisimFormulas.Alternative alternative) {
    this.alternative = alternative;
  }

  /** The first states are the initial ones, and the first step of each state stutters. */
  boolean existIn(BisimGraph graph, int initialCount, int[] components) {
    return hasError(product(graph, initialCount, components), alternative.errors());
  }

  /** Finds all reachable pairs, but keeps only the steps within a component of the graph. */
  private Part product(BisimGraph graph, int initialCount, int[] components) {
    List<BisimFormulas.TableauNode> tableau = alternative.tableau();
    Pairs pairs = new Pairs(graph, tableau);
    for (int state = 0; state < initialCount; state++) {
      for (int node = 0; node < tableau.size(); node++)
        if (tableau.get(node).isInitial()) pairs.numberOf(state, node);
    }
    BisimGraph product = new BisimGraph();
    while (product.size() < pairs.states.size) {
      int pair = product.addNode();
      int state = pairs.states.items[pair];
      int[] successors = tableau.get(pairs.tableauNodes.items[pair]).successors();
      for (int step = graph.firstStep(state), end = graph.endOfSteps(state); step < end; step++) {
        int target = graph.target(step);
        for (int node : successors) {
          int next = pairs.numberOf(target, node);
          if (next >= 0 && components[target] == components[state]) product.addStep(next, graph.letter(step));
        }
      }
    }
    return new Part(product, pairs.tableauNodes);
  }

  /**
   * Each SF doubles TLC's list of possible errors. They are therefore tried in groups, each on the part
   * of the product that meets the conditions which the whole group shares.
   */
  private boolean hasError(Part part, List<BitSet> errors) {
    if (errors.isEmpty()) return false;
    BitSet shared = (BitSet) errors.getFirst().clone();
    for (BitSet error : errors) shared.and(error);
    Part rest = acceptedComponents(part, shared);
    if (rest.graph.size() == 0) return false;
    if (errors.contains(shared)) return true;
    BitSet open = new BitSet();
    for (BitSet error : errors) open.or(error);
    open.andNot(shared);
    int split = rarestCondition(open, rest.graph.usedLetters());
    List<BitSet> with = new ArrayList<>();
    List<BitSet> without = new ArrayList<>();
    for (BitSet error : errors) (error.get(split) ? with : without).add(error);
    return hasError(rest, with) || hasError(rest, without);
  }

  /** The errors that have this condition can usually be ruled out at once. */
  private int rarestCondition(BitSet conditions, BitSet letters) {
    int rarest = -1;
    int least = Integer.MAX_VALUE;
    for (int index : conditions.stream().toArray()) {
      BitSet met = (BitSet) letters.clone();
      met.and(alternative.conditions().get(index).letters());
      if (met.cardinality() >= least) continue;
      least = met.cardinality();
      rarest = index;
    }
    return rarest;
  }

  /** The components that meet the conditions and keep all promises, with their inner steps. */
  private Part acceptedComponents(Part part, BitSet conditions) {
    BisimGraph graph = part.graph;
    BitSet allowed = graph.usedLetters();
    List<StepTest> recurring = new ArrayList<>();
    for (BitSet promise : alternative.promises())
      recurring.add((source, _) -> promise.get(part.tableauNodes.items[source]));
    for (int index : conditions.stream().toArray()) {
      BisimFormulas.Condition condition = alternative.conditions().get(index);
      if (condition.isForEveryStep()) allowed.and(condition.letters());
      else recurring.add((_, step) -> condition.letters().get(graph.letter(step)));
    }
    return new Components(part, allowed).thoseWith(recurring);
  }

  /** Numbers the pairs of a state and a consistent node of the tableau, in the order of their discovery. */
  private static class Pairs {
    final BisimGraph.Ints states = new BisimGraph.Ints();
    final BisimGraph.Ints tableauNodes = new BisimGraph.Ints();
    private final BisimGraph graph;
    private final List<BisimFormulas.TableauNode> tableau;
    /** By node and state: the pair's number plus 1, -1 if they are inconsistent, or 0 if that is unknown. */
    private final int[][] numbers;

    Pairs(BisimGraph graph, List<BisimFormulas.TableauNode> tableau) {
      this.graph = graph;
      this.tableau = tableau;
      numbers = new int[tableau.size()][];
    }

    /** The result is negative if the two are inconsistent. */
    int numberOf(int state, int node) {
      if (numbers[node] == null) numbers[node] = new int[graph.size()];
      if (numbers[node][state] == 0) numbers[node][state] = add(state, node);
      return numbers[node][state] - 1;
    }

    private int add(int state, int node) {
      if (!tableau.get(node).letters().get(graph.letter(graph.firstStep(state)))) return -1;
      tableauNodes.add(node);
      return states.add(state) + 1;
    }
  }

  private interface StepTest {
    boolean holds(int source, int step);
  }

  /** The strongly connected components of the steps with allowed letters. */
  private static class Components {
    private final Part whole;
    private final BisimGraph graph;
    private final BitSet allowed;
    private final int[] components;
    /** The members of each component form a list, which ends with -1. */
    private final int[] firstMembers;
    private final int[] nextMembers;

    Components(Part whole, BitSet allowed) {
      this.whole = whole;
      this.allowed = allowed;
      graph = whole.graph;
      components = graph.components(allowed::get);
      firstMembers = new int[graph.size() + 1];
      nextMembers = new int[graph.size()];
      Arrays.fill(firstMembers, -1);
      for (int node = 0; node < graph.size(); node++) {
        nextMembers[node] = firstMembers[components[node]];
        firstMembers[components[node]] = node;
      }
    }

    /** Those that have a cycle, and for each test an inner step that passes it. */
    Part thoseWith(List<StepTest> tests) {
      BitSet kept = new BitSet();
      for (int component = 1; component < firstMembers.length; component++) {
        boolean isKept = hasStep(component, (_, _) -> true);
        for (int i = 0; isKept && i < tests.size(); i++) isKept = hasStep(component, tests.get(i));
        if (isKept) kept.set(component);
      }
      return restrictTo(kept);
    }

    private boolean isInner(int source, int step) {
      return components[graph.target(step)] == components[source] && allowed.get(graph.letter(step));
    }

    private boolean hasStep(int component, StepTest test) {
      for (int node = firstMembers[component]; node >= 0; node = nextMembers[node]) {
        for (int step = graph.firstStep(node), end = graph.endOfSteps(node); step < end; step++)
          if (isInner(node, step) && test.holds(node, step)) return true;
      }
      return false;
    }

    private Part restrictTo(BitSet kept) {
      Part part = new Part();
      int[] numbers = new int[graph.size()];
      for (int node = 0; node < graph.size(); node++)
        if (kept.get(components[node])) numbers[node] = part.tableauNodes.add(whole.tableauNodes.items[node]);
      for (int node = 0; node < graph.size(); node++) {
        if (!kept.get(components[node])) continue;
        part.graph.addNode();
        for (int step = graph.firstStep(node), end = graph.endOfSteps(node); step < end; step++)
          if (isInner(node, step)) part.graph.addStep(numbers[graph.target(step)], graph.letter(step));
      }
      return part;
    }
  }
}
