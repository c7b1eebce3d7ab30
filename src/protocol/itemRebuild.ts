/**
 * Decides how a storage replica continues when its item store has lost data and its log has not.
 * Spec: specs/repair/ItemRebuild.tla, from which the functions and fields take their names.
 *
 * For example, a log holds slots 11 to 20 and records 18 as committed. With items at slot 12, the
 * replica applies slots 13 to 18 again. With items at slot 7, it acts as a log replica until it has
 * copied items of slot 10 or later. Its commit index is 18 in both cases.
 */
export interface State {
  /** The number of slots truncated from the log. */
  readonly first: number;
  readonly commit: number;
  /** The slot that the items reflect. Copied items may be ahead of `commit`. */
  readonly applied: number;
  /** True while the log does not continue from the items, which must then not be used. */
  readonly isRebuilding: boolean;
}

/** The caller must apply the slots from `first` to `last` of the log to the items. */
export interface Apply {
  readonly kind: 'apply';
  readonly first: number;
  readonly last: number;
}

export interface Step {
  readonly state: State;
  readonly outputs: readonly Apply[];
}

/** What a replica finds on its disk. `kept` is the commit index that its log records. */
export type Stored = Pick<State, 'first' | 'applied'> & { readonly kept: number };

/**
 * The commit index never depends on the items. The replica has reported `kept` to the other
 * members, and they may have truncated their logs up to there.
 */
export function init({ first, kept, applied }: Stored): State {
  return { first, commit: kept, applied, isRebuilding: applied < first };
}

export function restart(stored: Stored): Step {
  const state = init(stored);
  return state.isRebuilding ? { state, outputs: [] } : applyCommitted(state);
}

/** Ends a rebuild with items that reflect `slot`, provided that the log continues from them. */
export function install(state: State, { slot }: { readonly slot: number }): Step | undefined {
  if (!state.isRebuilding || slot < state.first) return undefined;
  return applyCommitted({ ...state, applied: slot, isRebuilding: false });
}

function applyCommitted(state: State): Step {
  const { applied, commit } = state;
  if (applied >= commit) return { state, outputs: [] };
  return {
    state: { ...state, applied: commit },
    outputs: [{ kind: 'apply', first: applied + 1, last: commit }],
  };
}

export const invariants = {
  /** A replica that serves has applied every slot that it has committed. */
  CurrentInv: ({ isRebuilding, applied, commit }: State): boolean =>
    isRebuilding || applied >= commit,
};
