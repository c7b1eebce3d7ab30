/**
 * Which copies of a group are given up to be built again; spec: specs/repair/Repair.tla. A replica
 * that finds its copy damaged stops and keeps every byte; whoever sees all of them gives the copy up,
 * and only while a majority holds others that nobody has found damaged. What all find at once may be
 * a fault of the code that reads, and then these copies are all there is.
 */
import { isQuorum } from './replication/operators.ts';

/** A group as it is seen by whoever has its copies built again. */
export interface State {
  readonly members: readonly string[];
  /** Those that hold a copy; others wait to be built again. */
  readonly holding: readonly string[];
  /** Those of them that found their copies damaged, and have stopped. */
  readonly accused: readonly string[];
}

export interface Step {
  readonly state: State;
  readonly outputs: readonly { readonly kind: 'giveUp'; readonly replica: string }[];
}

/** A healthy group, or one with what was observed of its copies. */
export function init(members: readonly string[], observed?: Omit<State, 'members'>): State {
  const { holding = members, accused = [] } = observed ?? {};
  return { members, holding, accused };
}

/** Of the members: nobody has found these copies damaged, and others are built from them. */
export function whole({ holding, accused }: State): readonly string[] {
  return holding.filter((r) => !accused.includes(r));
}

/** The copy of one that has stopped is let go, to be built again from the others. */
export function giveUp(state: State, { replica }: { readonly replica: string }): Step | undefined {
  const { members, holding, accused } = state;
  if (!accused.includes(replica)) return undefined;
  if (!isQuorum(whole(state).length, members.length)) return undefined;
  const without = (all: readonly string[]): string[] => all.filter((r) => r !== replica);
  return {
    state: { members, holding: without(holding), accused: without(accused) },
    outputs: [{ kind: 'giveUp', replica }],
  };
}

export const invariants = {
  HeldInv: ({ members, holding }: State): boolean => isQuorum(holding.length, members.length),
};
