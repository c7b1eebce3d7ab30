import java.io.DataInputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import tla2sany.semantic.OpDeclNode;
import tla2sany.semantic.SemanticNode;
import tlc2.tool.Action;
import tlc2.tool.IStateFunctor;
import tlc2.tool.StateVec;
import tlc2.tool.TLCState;
import tlc2.tool.impl.FastTool;
import tlc2.util.Context;
import tlc2.util.FP64;
import tlc2.value.IMVPerm;
import util.SimpleFilenameToStream;
import util.UniqueString;

/**
 * Judges states of the engine's search with TLC's evaluator, on the unchanged spec and cfg.
 * checks/modelCheck/audit/auditor.ts describes the requests. Each gets one line: `ok` and JSON,
 * `differs` and a sentence, or `error` and a message. The last two end the process.
 */
public class BisimAuditor {
  /** TLC contradicts the engine. */
  static class Difference extends RuntimeException {
    Difference(String sentence) {
      super(sentence);
    }
  }

  private final FastTool tool;
  private final BisimLiveness liveness;
  private final SemanticNode view;
  private final IMVPerm[] permutations;
  private final OpDeclNode[] variables;
  /** TLC has an Action for each disjunct and argument. Those of one disjunct are one action here. */
  private final List<List<Action>> actions;
  private final Set<Integer> untakenActions = new TreeSet<>();
  private final Set<Long> initialStates = new HashSet<>();
  private final Set<Long> initialViews = new HashSet<>();

  public static void main(String[] args) {
    PrintStream replies = System.out;
    System.setOut(new PrintStream(OutputStream.nullOutputStream()));
    DataInputStream input = new DataInputStream(System.in);
    try {
      BisimAuditor auditor = new BisimAuditor(args[0]);
      while (true) reply(replies, "ok", auditor.answer(new BisimRequest(input)));
    } catch (Difference difference) {
      reply(replies, "differs", difference.getMessage());
    } catch (Throwable error) {
      // This includes the linkage errors of a TLC whose classes differ.
      reply(replies, "error", error);
    }
    System.exit(1);
  }

  private static void reply(PrintStream replies, String status, Object content) {
    replies.println("@bisim " + status + " " + content.toString().replaceAll("\\s+", " "));
    replies.flush();
  }

  BisimAuditor(String root) {
    FP64.Init(0);
    tool = new FastTool(root, root, new SimpleFilenameToStream());
    liveness = new BisimLiveness(tool);
    view = tool.getViewSpec();
    IMVPerm[] group = tool.getSymmetryPerms();
    permutations = group == null ? new IMVPerm[0] : group;
    variables = TLCState.Empty.getVars();
    Map<String, List<Action>> byDisjunct = new LinkedHashMap<>();
    for (Action action : tool.getActions()) {
      String disjunct = action.getName() + " " + action.pred.getLocation();
      byDisjunct.computeIfAbsent(disjunct, _ -> new ArrayList<>()).add(action);
    }
    actions = new ArrayList<>(byDisjunct.values());
    for (int i = 0; i < actions.size(); i++) untakenActions.add(i);
  }

  private Object answer(BisimRequest request) {
    return switch (request.command) {
      case "addInitial" -> addInitial(request.readStates());
      case "checkInitial" -> checkInitial();
      case "checkExpansions" -> checkExpansions(request);
      case "untakenActions" -> untakenActions;
      case "tryActions" -> tryActions(request);
      case "hasTemporalProperties" -> !tool.livenessIsTrue();
      case "addLetters" -> liveness.addLetters(request);
      case "addSteps" -> liveness.addSteps(request);
      case "chooseSample" -> liveness.chooseSample();
      case "checkLetters" -> liveness.checkLetters(request);
      case "findsViolation" -> liveness.findsViolation(request.readInteger());
      case "measure" -> measure(request.readInteger(), request.readStates());
      default -> throw new IllegalArgumentException(request.command);
    };
  }

  private int addInitial(List<TLCState> states) {
    for (TLCState state : states) {
      initialStates.add(fingerprint(state));
      if (view != null) initialViews.add(viewFingerprint(state));
    }
    return initialStates.size();
  }

  private int checkInitial() {
    if (tool.checkAssumptions() != 0) throw new Difference("TLC does not accept an ASSUME");
    Set<Long> unconfirmed = new HashSet<>(initialStates);
    tool.getInitStates(
        new IStateFunctor() {
          @Override
          public Object addElement(TLCState state) {
            checkInitialState(state, unconfirmed);
            return state;
          }
        });
    if (!unconfirmed.isEmpty()) throw new Difference("the engine has an initial state that TLC lacks");
    return initialStates.size();
  }

  private void checkInitialState(TLCState state, Set<Long> unconfirmed) {
    requireComplete(state);
    if (!tool.isInModel(state)) checkInvariants(state);
    else if (!unconfirmed.remove(fingerprint(state))) {
      if (hasEquivalent(view == null ? initialStates : initialViews, state)) return;
      throw new Difference("TLC finds an initial state that the engine lacks");
    }
    check(tool.getImpliedInits(), tool.getImpliedInitNames(), state, TLCState.Empty);
  }

  private int checkExpansions(BisimRequest request) {
    boolean checksDeadlock = request.readInteger() == 1;
    int total = 0;
    while (request.hasMore()) {
      int steps = checkExpansion(request.readState(), request.readStates(), request.readStates());
      if (steps == 0 && checksDeadlock) throw new Difference("TLC finds a deadlock");
      total += steps;
    }
    return total;
  }

  /** Returns the number of steps. Like TLC's search, it also judges those beyond the constraints. */
  private int checkExpansion(TLCState state, List<TLCState> children, List<TLCState> others) {
    checkInvariants(state);
    Set<Long> storedViews = new HashSet<>();
    Set<Long> unconfirmed = new HashSet<>();
    for (TLCState other : others) {
      storedViews.add(viewFingerprint(other));
      // Otherwise it may only be equivalent to a successor.
      if (view == null && permutations.length == 0) unconfirmed.add(fingerprint(other));
    }
    for (TLCState child : children) {
      checkInvariants(child);
      storedViews.add(viewFingerprint(child));
      unconfirmed.add(fingerprint(child));
    }
    int steps = 0;
    for (int action = 0; action < actions.size(); action++) {
      for (TLCState next : successors(action, state)) {
        steps++;
        untakenActions.remove(action);
        requireComplete(next);
        if (!tool.isInModel(next) || !tool.isInActions(state, next)) checkInvariants(next);
        else if (!unconfirmed.remove(fingerprint(next)) && !hasEquivalent(storedViews, next)) {
          UniqueString name = actions.get(action).getFirst().getName();
          throw new Difference("TLC finds a step of " + name + " that the engine lacks");
        }
        check(tool.getImpliedActions(), tool.getImpliedActNames(), state, next);
      }
    }
    if (!unconfirmed.isEmpty()) throw new Difference("the engine took a step that TLC lacks");
    return steps;
  }

  private List<String> tryActions(BisimRequest request) {
    List<Integer> tried = request.readIntegers();
    List<Integer> visible = request.readIntegers();
    List<TLCState> states = request.readStates();
    List<String> stops = new ArrayList<>();
    for (int action : tried) {
      for (int position = 0; position < states.size(); position++) {
        TLCState state = states.get(position);
        if (isDisabledBy(visible, action, state, request.variables)) continue;
        boolean isEnabled = !successors(action, state).isEmpty();
        Object reads = isEnabled ? null : disablingVariables(visible, action, state, request.variables);
        stops.add("{\"action\":" + action + ",\"position\":" + position + ",\"reads\":" + reads + "}");
        break;
      }
    }
    return stops;
  }

  /** Whether TLC finds the action disabled without reading any other variable. */
  private boolean isDisabledBy(List<Integer> visible, int action, TLCState state, UniqueString[] names) {
    TLCState partial = TLCState.Empty.createEmpty();
    for (int variable : visible) partial.bind(names[variable], state.lookup(names[variable]));
    try {
      return successors(action, partial).isEmpty();
    } catch (RuntimeException readOfHiddenVariable) {
      // Any other error recurs on the whole state.
      return false;
    }
  }

  private List<Integer> disablingVariables(
      List<Integer> visible, int action, TLCState state, UniqueString[] names) {
    List<Integer> needed = new ArrayList<>();
    for (int variable = 0; variable < names.length; variable++) needed.add(variable);
    for (int variable = 0; variable < names.length; variable++) {
      if (visible.contains(variable)) continue;
      List<Integer> fewer = new ArrayList<>(needed);
      fewer.remove(Integer.valueOf(variable));
      if (isDisabledBy(fewer, action, state, names)) needed = fewer;
    }
    return needed;
  }

  /** Returns the states per second of the last third of the time. The rest warms the JVM up. */
  private double measure(int durationMs, List<TLCState> states) {
    expandFor(durationMs * 2 / 3, states);
    return expandFor(durationMs / 3, states);
  }

  /** The duration is CPU time, so that the JVM gets equally warm on a busy machine. */
  private double expandFor(int durationMs, List<TLCState> states) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long cpuDeadline = threads.getCurrentThreadCpuTime() + durationMs * 1_000_000L;
    long startedAt = System.nanoTime();
    for (int count = 1; ; count++) {
      TLCState state = states.get(count % states.size());
      checkInvariants(state);
      liveness.evaluateLeaves(state, state);
      for (int action = 0; action < actions.size(); action++) {
        for (TLCState next : successors(action, state)) {
          if (tool.isInModel(next) && tool.isInActions(state, next)) {
            next.fingerPrint();
            liveness.evaluateLeaves(state, next);
          } else checkInvariants(next);
          check(tool.getImpliedActions(), tool.getImpliedActNames(), state, next);
        }
      }
      double seconds = (System.nanoTime() - startedAt) / 1e9;
      if (threads.getCurrentThreadCpuTime() >= cpuDeadline) return count / seconds;
    }
  }

  private List<TLCState> successors(int action, TLCState state) {
    List<TLCState> all = new ArrayList<>();
    for (Action part : actions.get(action)) {
      StateVec found = tool.getNextStates(part, state);
      for (int i = 0; i < found.size(); i++) all.add(found.elementAt(i));
    }
    return all;
  }

  private void requireComplete(TLCState state) {
    if (!tool.isGoodState(state)) throw new Difference("TLC finds a variable without a value");
  }

  private void checkInvariants(TLCState state) {
    check(tool.getInvariants(), tool.getInvNames(), state, TLCState.Empty);
  }

  private void check(Action[] properties, String[] names, TLCState state, TLCState next) {
    for (int i = 0; i < properties.length; i++) {
      if (!tool.isValid(properties[i], state, next))
        throw new Difference("TLC finds " + names[i] + " violated");
    }
  }

  /**
   * TLC's own fingerprint would not do: under a SYMMETRY, the variables that a VIEW hides take part
   * in its choice of a permutation, so it keeps some equivalent states apart.
   */
  private boolean hasEquivalent(Set<Long> views, TLCState state) {
    if (views.contains(viewFingerprint(state))) return true;
    for (IMVPerm permutation : permutations) {
      TLCState image = TLCState.Empty.createEmpty();
      for (OpDeclNode variable : variables)
        image.bind(variable.getName(), state.lookup(variable.getName()).permute(permutation));
      if (views.contains(viewFingerprint(image))) return true;
    }
    return false;
  }

  private long viewFingerprint(TLCState state) {
    if (view == null) return fingerprint(state);
    return tool.eval(view, Context.Empty, state).fingerPrint(FP64.New());
  }

  private long fingerprint(TLCState state) {
    long fingerprint = FP64.New();
    for (OpDeclNode variable : variables)
      fingerprint = state.lookup(variable.getName()).fingerPrint(fingerprint);
    return fingerprint;
  }
}
