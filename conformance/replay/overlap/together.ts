/** Begins a group of calls without waiting between them, and collects their results. */
import { performance } from 'node:perf_hooks';
import { real } from '../../runtime/realTimers.ts';
import { isPromise } from '../running/answerLimit.ts';
import type { OpenCall } from '../driver.ts';
import type { Session } from '../running/session.ts';
import type { Gap } from './plan.ts';

export interface PlannedCall {
  readonly label: number;
  /** Finds the call's choice among those currently offered; -1 if it has gone. */
  readonly find: (choices: readonly unknown[]) => number;
  /** Another call of the group can disable it, so it may block. */
  readonly contested: boolean;
}

export interface BegunCall extends OpenCall {
  readonly label: number;
  readonly choice: unknown;
  readonly contested: boolean;
  /** The calls that had returned an awaited result before this one began. */
  readonly after: readonly number[];
}

/** How long a contested call may outlast the others before it counts as blocked. */
const blockedAfterMs = 250;
const blockedAfterFactor = 4;

export const isTaken = ({ result }: BegunCall): boolean =>
  result !== undefined && 'answer' in result && result.answer !== false;

/**
 * Resolves when every call has ended, or when only blocked calls remain. `virtualMs` is how long the
 * calls take one after another.
 */
export async function beginTogether<S>(
  session: Session<S>,
  planned: readonly PlannedCall[],
  { gap, virtualMs }: { readonly gap: Gap; readonly virtualMs: number },
): Promise<BegunCall[]> {
  const startedAt = performance.now();
  const { runtime } = session.instance;
  const horizon = (runtime?.now ?? 0) + virtualMs;
  const begun: BegunCall[] = [];
  for (const { label, find, contested } of planned) {
    for (let i = 0; begun.length > 0 && i < gap.count; i += 1)
      await (gap.unit === 'microtask' ? undefined : new Promise((done) => real.setImmediate(done)));
    const call = session.driver.call(label);
    // An earlier call may have consumed the choice or changed its position.
    const offered = session.instance.choices(call);
    const choices = isPromise(offered) ? await offered : offered;
    const position = find(choices);
    if (position < 0) continue;
    const after = begun.flatMap(({ result, immediate }, i) => (result && !immediate ? [i] : []));
    const choice = choices[position];
    begun.push(Object.assign(session.begin(label, choice), { label, choice, contested, after }));
  }
  const ends = begun.map(({ ended }) => ended);
  // Until some call has taken a step, none can have been disabled.
  while (!begun.some(isTaken) && begun.some(({ result }) => result === undefined))
    await Promise.race(ends.filter((_, i) => begun[i]!.result === undefined));
  await Promise.all(ends.filter((_, i) => !begun[i]!.contested));
  if (begun.every(({ result }) => result !== undefined)) return begun;
  const graceMs = blockedAfterMs + blockedAfterFactor * (performance.now() - startedAt);
  const waits: Promise<unknown>[] = [Promise.all(ends)];
  let timer: NodeJS.Timeout | undefined;
  waits.push(new Promise((resolve) => (timer = real.setTimeout(resolve, graceMs))));
  if (runtime !== undefined) {
    // A blocked call that polls must not move time until, for example, the winner's lease expires.
    runtime.horizon = horizon;
    // An exception from a timer also rejects the calls, which report it.
    if (runtime.autoAdvance) waits.push(runtime.settle().catch(() => undefined));
  }
  await Promise.race(waits);
  real.clearTimeout(timer);
  if (runtime !== undefined) runtime.horizon = Infinity;
  return begun;
}
