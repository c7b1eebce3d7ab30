/**
 * Groups that split from others, in the record of their table's groups; spec: specs/placement/ChildPlacement.tla.
 * What must hold: a child's number stands there before anybody is asked to make it; one that may still come is
 * struck off only with its table.
 */
import type { State } from '../../protocol/placement.ts';
import type { Range } from '../../protocol/split.ts';

interface ReservedChild {
  readonly number: number;
  /** Where its places begin. */
  readonly from: string;
  /** Those of its parent, as far as anybody knows now. */
  readonly members: readonly string[];
  /** Of its parent: it is asked for in no other, so that it cannot come once that is over. Earlier programs kept none. */
  readonly generation?: number;
}

/** Its parent is to be asked for it next. */
export function reserveChild(state: State, child: ReservedChild): State | undefined {
  const { table, groups } = state;
  if (table !== 'active' || groups.some(({ number }) => number === child.number)) return undefined;
  return { ...state, groups: [...groups, { ...child, phase: 'making' }] };
}

/** Not the parent's current one: a splitter that saw the reserved one end may be striking the child off. */
export const generationToAsk = (child: ReservedChild, parent: Range): number =>
  child.generation ?? parent.generation;

/** `open`: the split may still happen. `over`: it never will. */
export type SplitOutcome = 'born' | 'open' | 'over';

export function splitOutcome(parent: Range, child: number, generation: number): SplitOutcome {
  if (parent.child?.group === child) return 'born';
  return parent.generation === generation ? 'open' : 'over';
}

/** It is there: its table has one part more. */
export function childIsBorn(state: State, number: number): State | undefined {
  const child = state.groups.find((each) => each.number === number && each.phase === 'making');
  if (child === undefined) return undefined;
  const groups = state.groups.map((each) =>
    each === child ? ({ ...child, phase: 'made' } as const) : each,
  );
  return { ...state, groups, parts: [...state.parts, child.from].sort() };
}

/** It never came, and never will: its parent has refused, or has other places by now. */
export function childIsRefused(state: State, number: number): State | undefined {
  const isChild = (each: State['groups'][number]): boolean =>
    each.number === number && each.phase === 'making';
  if (state.table !== 'active' || !state.groups.some(isChild)) return undefined;
  return { ...state, groups: state.groups.filter((each) => !isChild(each)) };
}

/** Children of which nobody has written down yet what became of them. */
export const openChildren = ({ table, groups }: State): readonly ReservedChild[] =>
  table === 'active' ? groups.filter(({ phase }) => phase === 'making') : [];
