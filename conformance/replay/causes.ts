/**
 * Groups failures by their likely cause, because one bug fails in many states, both as a missing
 * and as a forbidden step. Each failure belongs to exactly one group.
 */
interface GroupableFailure {
  readonly kind: string;
  readonly summary: string;
  readonly action?: string | undefined;
  readonly path?: readonly unknown[] | undefined;
}

export interface Cause<F extends GroupableFailure> {
  /** The failure to display: one with the shortest path. */
  readonly first: F;
  readonly failures: readonly F[];
}

/** An exception's message identifies its cause. Otherwise each action counts as one cause. */
function causeOf({ kind, summary, action }: GroupableFailure): string {
  if (kind === 'threw') return summary;
  const isStep = kind === 'missing' || kind === 'forbidden';
  return `${isStep ? 'step' : kind} ${action ?? ''}`;
}

const lengthOf = ({ path }: GroupableFailure): number => path?.length ?? 0;

export function groupByCause<F extends GroupableFailure>(failures: readonly F[]): Cause<F>[] {
  const causes = new Map<string, F[]>();
  for (const failure of failures) {
    const key = causeOf(failure);
    const group = causes.get(key);
    if (group === undefined) causes.set(key, [failure]);
    else group.push(failure);
  }
  return [...causes.values()].map((each) => ({
    first: each.reduce((a, b) => (lengthOf(b) < lengthOf(a) ? b : a)),
    failures: each,
  }));
}

/** Orders the first failure of each cause before all others, since only a few are shrunk. */
export function causesFirst<F extends GroupableFailure>(failures: readonly F[]): F[] {
  const firsts = groupByCause(failures).map(({ first }) => first);
  return [...firsts, ...failures.filter((each) => !firsts.includes(each))];
}
