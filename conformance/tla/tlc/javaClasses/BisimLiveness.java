import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import tlc2.tool.ITool;
import tlc2.tool.TLCState;
import tlc2.tool.liveness.LiveExprNode;

/**
 * The part of an audit that concerns temporal properties: see checks/modelCheck/audit/auditLiveness.ts.
 *
 * The engine's graph gives each step a letter, which is the set of its own atoms that hold. Each leaf
 * of TLC's formulas must equal one literal on all sampled steps, and is then read from that literal on
 * the others. A literal is an atom, FALSE, or the negation of one of these, because TLC simplifies some
 * formulas. Only the letters of steps within a component are used, since no cycle has others.
 */
class BisimLiveness {
  /** The sample has up to this many states without a successor, and as many on cycles. */
  private static final int STATES_PER_KIND = 200;

  private final ITool tool;
  private final BisimFormulas formulas;
  private final BisimGraph graph = new BisimGraph();
  private final List<BitSet> literalsByLetter = new ArrayList<>();
  /** By leaf: the literals that have agreed with it so far. */
  private final Map<LiveExprNode, BitSet> candidates = new IdentityHashMap<>();
  private final BitSet innerLetters = new BitSet();
  private int literalCount;
  private int[] components;

  BisimLiveness(ITool tool) {
    this.tool = tool;
    formulas = new BisimFormulas(tool);
  }

  /** An atom has the literal of twice its number, and its negation the next one. FALSE is the last atom. */
  int addLetters(BisimRequest request) {
    literalCount = 2 * (request.readInteger() + 1);
    while (request.hasMore()) {
      BitSet literals = new BitSet();
      for (int negation = 1; negation < literalCount; negation += 2) literals.set(negation);
      for (int atom : request.readIntegers()) literals.flip(2 * atom, 2 * atom + 2);
      literalsByLetter.add(literals);
    }
    return literalsByLetter.size();
  }

  int addSteps(BisimRequest request) {
    while (request.hasMore()) {
      int state = graph.addNode();
      for (int left = request.readInteger(); left > 0; left--)
        graph.addStep(request.readInteger(), request.readInteger());
      if (graph.endOfSteps(state) == graph.firstStep(state) || graph.target(graph.firstStep(state)) != state)
        throw new BisimAuditor.Difference("the engine does not let a state stutter");
    }
    return graph.size();
  }

  /** Completes the graph, and returns the states whose letters must be checked besides a uniform sample. */
  List<Integer> chooseSample() {
    components = graph.components(_ -> true);
    for (LiveExprNode leaf : formulas.leaves) {
      candidates.put(leaf, new BitSet());
      candidates.get(leaf).set(0, literalCount);
    }
    List<Integer> sample = new ArrayList<>();
    BisimGraph.Ints sinks = new BisimGraph.Ints();
    BisimGraph.Ints cyclic = new BisimGraph.Ints();
    LiteralClasses classes = new LiteralClasses(literalCount);
    for (int state = 0; state < graph.size(); state++) {
      int innerCount = 0;
      for (int step = graph.firstStep(state), end = graph.endOfSteps(state); step < end; step++) {
        if (!isInner(state, step)) continue;
        innerCount++;
        if (innerLetters.get(graph.letter(step))) continue;
        innerLetters.set(graph.letter(step));
        if (classes.splitBy(literalsByLetter.get(graph.letter(step)))) sample.add(state);
      }
      if (innerCount > 1) cyclic.add(state);
      else if (graph.endOfSteps(state) == graph.firstStep(state) + 1) sinks.add(state);
    }
    addSpread(sinks, sample);
    addSpread(cyclic, sample);
    return sample;
  }

  /** Each entry is the index of a state, and the targets of its steps, of which it is itself the first. */
  int checkLetters(BisimRequest request) {
    int count = 0;
    for (; request.hasMore(); count++) {
      int state = request.readInteger();
      List<TLCState> targets = request.readStates();
      for (LiveExprNode leaf : formulas.leaves) compareLeaf(leaf, state, targets);
    }
    return count;
  }

  /** Searches the whole graph. */
  boolean findsViolation(int initialCount) {
    Map<LiveExprNode, BitSet> letters = new IdentityHashMap<>();
    for (LiveExprNode leaf : formulas.leaves) letters.put(leaf, lettersOf(leaf));
    for (BisimFormulas.Alternative each : formulas.alternatives(literalsByLetter.size(), letters::get))
      if (new BisimCycles(each).existIn(graph, initialCount, components)) return true;
    return false;
  }

  /** Does at least the work that TLC's own search would do for one step. */
  void evaluateLeaves(TLCState state, TLCState next) {
    for (LiveExprNode leaf : formulas.leaves)
      if (leaf.containAction() || next == state) leaf.eval(tool, state, next);
  }

  private boolean isInner(int state, int step) {
    return components[graph.target(step)] == components[state];
  }

  /** An action is evaluated on the steps between components too, because TLC's search might fail there. */
  private void compareLeaf(LiveExprNode leaf, int state, List<TLCState> targets) {
    BitSet literals = candidates.get(leaf);
    boolean holds = false;
    for (int i = 0; i < targets.size(); i++) {
      int step = graph.firstStep(state) + i;
      if (i == 0 || leaf.containAction()) holds = leaf.eval(tool, targets.getFirst(), targets.get(i));
      if (!isInner(state, step)) continue;
      if (holds) literals.and(literalsByLetter.get(graph.letter(step)));
      else literals.andNot(literalsByLetter.get(graph.letter(step)));
    }
    if (literals.isEmpty()) throw new BisimAuditor.Difference("TLC gives another value to " + leaf);
  }

  /** The sample tells all different literals apart, so any of the leaf's candidates will do. */
  private BitSet lettersOf(LiveExprNode leaf) {
    int literal = candidates.get(leaf).nextSetBit(0);
    BitSet letters = new BitSet();
    for (int letter = 0; letter < literalsByLetter.size(); letter++)
      if (literalsByLetter.get(letter).get(literal)) letters.set(letter);
    return letters;
  }

  private static void addSpread(BisimGraph.Ints states, List<Integer> sample) {
    int count = Math.min(states.size, STATES_PER_KIND);
    for (long i = 0; i < count; i++) sample.add(states.items[(int) (i * states.size / count)]);
  }

  /** Groups the literals that have been equal in all letters so far. */
  private static class LiteralClasses {
    private final int[] classes;
    private int count = 1;

    LiteralClasses(int literalCount) {
      classes = new int[literalCount];
    }

    /** Returns whether the letter tells two literals apart for the first time. */
    boolean splitBy(BitSet letter) {
      int[] renumbered = new int[2 * count];
      Arrays.fill(renumbered, -1);
      int previousCount = count;
      count = 0;
      for (int literal = 0; literal < classes.length; literal++) {
        int key = 2 * classes[literal] + (letter.get(literal) ? 1 : 0);
        if (renumbered[key] < 0) renumbered[key] = count++;
        classes[literal] = renumbered[key];
      }
      return count > previousCount;
    }
  }
}
