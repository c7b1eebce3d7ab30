// Checks a property [](P => []Q): no state that falsifies Q is reachable from one that satisfies P.
// Trace specs use this form because TLC evaluates it only after generating all successors of a state.

export class TriggeredInvariant {
  /** The states in which P holds. */
  readonly triggered = new Set<number>();
  /** The states in which Q is false. */
  readonly failed = new Set<number>();

  /** A shortest path from a triggered state to a failed one. */
  violation(successors: readonly (readonly number[])[]): number[] | undefined {
    const parents = new Map([...this.triggered].map((state) => [state, -1]));
    for (const state of parents.keys()) {
      if (this.failed.has(state)) return pathTo(state, (each) => parents.get(each)!);
      for (const next of successors[state] ?? []) if (!parents.has(next)) parents.set(next, state);
    }
    return undefined;
  }
}

/** A state without a parent has a negative one. */
export function pathTo(state: number, parentOf: (state: number) => number): number[] {
  const path: number[] = [];
  for (let at = state; at >= 0; at = parentOf(at)) path.push(at);
  return path.reverse();
}
