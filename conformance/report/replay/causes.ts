/**
 * Groups replay failures by their likely cause. One bug usually fails in many states, both as a
 * `missing` step (only the model can take it) and as a `forbidden` step (only the code can). Each
 * failure belongs to exactly one group.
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

const pathLengthOf = ({ path }: GroupableFailure): number => path?.length ?? 0;

export function groupByCause<F extends GroupableFailure>(failures: readonly F[]): Cause<F>[] {
  const causes = new Map<string, F[]>();
  for (const failure of failures) {
    const key = causeOf(failure);
    const group = causes.get(key);
    if (group === undefined) causes.set(key, [failure]);
    else group.push(failure);
  }
  return [...causes.values()].map((members) => ({
    first: members.reduce((a, b) => (pathLengthOf(b) < pathLengthOf(a) ? b : a)),
    failures: members,
  }));
}

/**
 * Moves the displayed failure of each cause before all others, because only the first few failures
 * are shrunk to minimal cases.
 */
export function causesFirst<F extends GroupableFailure>(failures: readonly F[]): F[] {
  const representatives = groupByCause(failures).map(({ first }) => first);
  return [...representatives, ...failures.filter((each) => !representatives.includes(each))];
}
