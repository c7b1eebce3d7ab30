/**
 * How a group goes on whose members may have forgotten the end of their logs; spec:
 * specs/repair/Doubt.tla. These are the rules that come before those of replication: which ballots a
 * member in doubt stands for and promises, which promises a candidate may count, and what ends a doubt.
 * A member that is not in doubt is held back by none of them.
 */
import { compareBallots, sameBallot } from './replication/ballot.ts';
import type { Ballot } from './replication/ballot.ts';
import { isQuorum } from './replication/operators.ts';

/** What one member knows of its own doubt; a process that begins knows nothing of it. */
export interface State {
  readonly doubt: boolean;
  /** What other members had promised when they told so, all since the doubt began. */
  readonly told: Readonly<Record<string, Ballot>>;
  /** What it promised in this doubt. */
  readonly joining: readonly Ballot[];
}

export interface Step {
  readonly state: State;
  readonly outputs: readonly never[];
}

export const init = (doubt: boolean): State => ({ doubt, told: {}, joining: [] });

const step = (state: State): Step => ({ state, outputs: [] });

/** Who asks for promises of the ballot began it after this doubt, as far as is known. */
export function isNew({ told }: State, ballot: Ballot, by: string): boolean {
  const before = told[by];
  return before !== undefined && compareBallots(before, ballot) < 0;
}

function vow(state: State, ballot: Ballot): Step {
  if (!state.doubt || state.joining.some((one) => sameBallot(one, ballot))) return step(state);
  return step({ ...state, joining: [...state.joining, ballot] });
}

/** One in doubt takes a ballot that is greater than all that the fellows have promised. */
export function stand(
  state: State,
  { ballot, fellows }: { readonly ballot: Ballot; readonly fellows: readonly string[] },
): Step | undefined {
  if (state.doubt && !fellows.every((by) => isNew(state, ballot, by))) return undefined;
  return vow(state, ballot);
}

/** Promises a ballot that another member stands for. */
export function answer(
  state: State,
  { ballot, by }: { readonly ballot: Ballot; readonly by: string },
): Step | undefined {
  if (state.doubt && !isNew(state, ballot, by)) return undefined;
  return vow(state, ballot);
}

/**
 * Whether a candidate that heard these members may lead: a majority that is not in doubt, itself
 * included, or all that are not lost for good.
 */
export function lead(
  state: State,
  o: {
    readonly members: readonly string[];
    readonly lost: readonly string[];
    readonly heard: readonly { readonly from: string; readonly sure: boolean }[];
  },
): Step | undefined {
  const { members, lost, heard } = o;
  const left = members.filter((member) => !lost.includes(member));
  if (left.every((member) => heard.some(({ from }) => from === member))) return step(state);
  if (state.doubt || heard.some(({ sure }) => !sure)) return undefined;
  return isQuorum(heard.length, members.length) ? step(state) : undefined;
}

/** Takes over the log of a ballot: one in doubt only if it promised that since. */
export function join(state: State, { ballot }: { readonly ballot: Ballot }): Step | undefined {
  if (state.doubt && !state.joining.some((one) => sameBallot(one, ballot))) return undefined;
  return step(state.doubt ? init(false) : state);
}

/** Another member says what it has promised by now; what it said first is enough. */
export function tell(
  state: State,
  { by, promised }: { readonly by: string; readonly promised: Ballot },
): Step | undefined {
  if (!state.doubt || state.told[by] !== undefined) return undefined;
  return step({ ...state, told: { ...state.told, [by]: promised } });
}

/** An operator says that these members are lost for good: they are waited for no more, if most are left. */
export function mayGiveUp(members: readonly string[], lost: readonly string[]): boolean {
  return isQuorum(members.filter((member) => !lost.includes(member)).length, members.length);
}

export const invariants = {
  /** Nothing is kept of a doubt that is over. */
  DoubtInv: ({ doubt, told, joining }: State): boolean =>
    doubt || (Object.keys(told).length === 0 && joining.length === 0),
};
