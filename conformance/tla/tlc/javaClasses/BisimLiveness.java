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
 * of TLC's formulas must equal one of those atoms on all sampled steps, and is then read from that
 * atom on the others. Only the letters of steps within a component are used, since no cycle has others.
 */
class BisimLiveness {
  /** The sample has up to this many states without a successor, and as many on cycles. */
  private static final int STATES_PER_KIND = 200;

  private final ITool tool;
  private final BisimFormulas formulas;
  private final BisimGraph graph = new BisimGraph();
  private final List<BitSet> atomsByLetter = new ArrayList<>();
  /** By leaf: the atoms that have agreed with it so far. */
  private final Map<LiveExprNode, BitSet> candidates = new IdentityHashMap<>();
  private final BitSet innerLetters = new BitSet();
  private int[] components;

  BisimLiveness(ITool tool) {
    this.tool = tool;
    formulas = new BisimFormulas(tool);
  }

  int addLetters(BisimRequest request) {
    while (request.hasMore()) {
      BitSet atoms = new BitSet();
      for (int atom : request.readIntegers()) atoms.set(atom);
      atomsByLetter.add(atoms);
    }
    return atomsByLetter.size();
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
  List<Integer> chooseSample(int atomCount) {
    components = graph.components(_ -> true);
    for (LiveExprNode leaf : formulas.leaves) {
      candidates.put(leaf, new BitSet());
      candidates.get(leaf).set(0, atomCount);
    }
    List<Integer> sample = new ArrayList<>();
    BisimGraph.Ints sinks = new BisimGraph.Ints();
    BisimGraph.Ints cyclic = new BisimGraph.Ints();
    AtomClasses classes = new AtomClasses(atomCount);
    for (int state = 0; state < graph.size(); state++) {
      int innerCount = 0;
      for (int step = graph.firstStep(state), end = graph.endOfSteps(state); step < end; step++) {
        if (!isInner(state, step)) continue;
        innerCount++;
        if (innerLetters.get(graph.letter(step))) continue;
        innerLetters.set(graph.letter(step));
        if (classes.splitBy(atomsByLetter.get(graph.letter(step)))) sample.add(state);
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
    for (BisimFormulas.Alternative each : formulas.alternatives(atomsByLetter.size(), letters::get))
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

  private void compareLeaf(LiveExprNode leaf, int state, List<TLCState> targets) {
    BitSet atoms = candidates.get(leaf);
    boolean holds = false;
    for (int i = 0; i < targets.size(); i++) {
      int step = graph.firstStep(state) + i;
      if (!isInner(state, step)) continue;
      if (i == 0 || leaf.containAction()) holds = leaf.eval(tool, targets.getFirst(), targets.get(i));
      if (holds) atoms.and(atomsByLetter.get(graph.letter(step)));
      else atoms.andNot(atomsByLetter.get(graph.letter(step)));
    }
    if (atoms.isEmpty()) throw new BisimAuditor.Difference("TLC gives another value to " + leaf);
  }

  /** The sample tells all different atoms apart, so any of the leaf's candidates will do. */
  private BitSet lettersOf(LiveExprNode leaf) {
    int atom = candidates.get(leaf).nextSetBit(0);
    BitSet letters = new BitSet();
    for (int letter = 0; letter < atomsByLetter.size(); letter++)
      if (atomsByLetter.get(letter).get(atom)) letters.set(letter);
    return letters;
  }

  private static void addSpread(BisimGraph.Ints states, List<Integer> sample) {
    int count = Math.min(states.size, STATES_PER_KIND);
    for (long i = 0; i < count; i++) sample.add(states.items[(int) (i * states.size / count)]);
  }

  /** Groups the atoms that have been equal in all letters so far. The last two are FALSE and TRUE. */
  private static class AtomClasses {
    private final int[] classes;
    private int count = 1;

    AtomClasses(int atomCount) {
      classes = new int[atomCount + 2];
    }

    /** Returns whether the letter tells two atoms apart for the first time. */
    boolean splitBy(BitSet letter) {
      int[] renumbered = new int[2 * count];
      Arrays.fill(renumbered, -1);
      int previousCount = count;
      count = 0;
      for (int atom = 0; atom < classes.length; atom++) {
        boolean holds = atom == classes.length - 1 || letter.get(atom);
        int key = 2 * classes[atom] + (holds ? 1 : 0);
        if (renumbered[key] < 0) renumbered[key] = count++;
        classes[atom] = renumbered[key];
      }
      return count > previousCount;
    }
  }
}
