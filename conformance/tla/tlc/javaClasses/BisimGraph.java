import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntPredicate;

/** A graph whose steps have letters. The steps of a node end where those of the next begin. */
class BisimGraph {
  /** A list of integers that grows. */
  static class Ints {
    int[] items = new int[64];
    int size;

    /** Returns the index of the item. */
    int add(int item) {
      if (size == items.length) items = Arrays.copyOf(items, Math.addExact(size, size / 2));
      items[size] = item;
      return size++;
    }
  }

  private final Ints firstSteps = new Ints();
  private final Ints targets = new Ints();
  private final Ints letters = new Ints();

  /** Begins the steps of the next node, and returns its number. */
  int addNode() {
    return firstSteps.add(targets.size);
  }

  void addStep(int target, int letter) {
    targets.add(target);
    letters.add(letter);
  }

  int size() {
    return firstSteps.size;
  }

  int firstStep(int node) {
    return firstSteps.items[node];
  }

  int endOfSteps(int node) {
    return node + 1 < size() ? firstStep(node + 1) : targets.size;
  }

  int target(int step) {
    return targets.items[step];
  }

  int letter(int step) {
    return letters.items[step];
  }

  BitSet usedLetters() {
    BitSet used = new BitSet();
    for (int step = 0; step < letters.size; step++) used.set(letter(step));
    return used;
  }

  /**
   * Numbers the strongly connected components of the steps whose letters are allowed, with Tarjan's
   * algorithm. Returns a number from 1 to the graph's size for each node.
   */
  int[] components(IntPredicate isAllowed) {
    int[] components = new int[size()];
    int[] order = new int[size()];
    int[] low = new int[size()];
    int[] nextSteps = Arrays.copyOf(firstSteps.items, size());
    int[] path = new int[size()];
    int[] unassigned = new int[size()];
    int visitedCount = 0;
    int unassignedCount = 0;
    for (int root = 0; root < size(); root++) {
      if (order[root] != 0) continue;
      path[0] = root;
      for (int depth = 0; depth >= 0; ) {
        int node = path[depth];
        if (order[node] == 0) {
          order[node] = low[node] = ++visitedCount;
          unassigned[unassignedCount++] = node;
        }
        if (nextSteps[node] < endOfSteps(node)) {
          int step = nextSteps[node]++;
          int target = target(step);
          if (!isAllowed.test(letter(step))) continue;
          if (order[target] == 0) path[++depth] = target;
          else if (components[target] == 0) low[node] = Math.min(low[node], order[target]);
          continue;
        }
        depth--;
        if (depth >= 0) low[path[depth]] = Math.min(low[path[depth]], low[node]);
        if (low[node] < order[node]) continue;
        while (components[node] == 0) components[unassigned[--unassignedCount]] = order[node];
      }
    }
    return components;
  }
}
