/** Begins a group of calls without waiting between them, and collects their results. */
import { performance } from 'node:perf_hooks';
import { real } from '../../runtime/realTimers.ts';
import { isPromise } from '../running/answerLimit.ts';
import type { Call } from '../running/calls.ts';
import type { Session } from '../running/session.ts';
import type { Gap } from './plan.ts';

export interface PlannedCall {
  readonly label: number;
  /** Finds the call's choice among those currently offered; -1 if it has gone. */
  readonly find: (choices: readonly unknown[]) => number;
  /** Another call of the group can disable it, so it may block. */
  readonly contested: boolean;
}

export interface BegunCall {
  readonly label: number;
  readonly choice: unknown;
  readonly contested: boolean;
  /** The result was decided before the action awaited anything. */
  immediate: boolean;
  /** The action's promise resolved to `undefined`. */
  isVoid?: boolean;
  /** Absent while the call is blocked. A string is the name of an outcome. */
  result?: { readonly answer: boolean | string } | { readonly error: unknown };
}

/** How long a contested call may outlast the others before it counts as blocked. */
const blockedAfterMs = 250;
const blockedAfterFactor = 4;

/** Resolves when every call has ended, or when only blocked calls remain. */
export async function beginTogether<S>(
  session: Session<S>,
  planned: readonly PlannedCall[],
  gap: Gap,
): Promise<BegunCall[]> {
  const startedAt = performance.now();
  const begun: BegunCall[] = [];
  const ends: Promise<void>[] = [];
  for (const { label, find, contested } of planned) {
    for (let i = 0; begun.length > 0 && i < gap.count; i += 1)
      await (gap.unit === 'microtask' ? undefined : new Promise((done) => real.setImmediate(done)));
    const call = session.world.call(label);
    // An earlier call may have consumed the choice or changed its position.
    const offered = session.choices(call);
    const choices = isPromise(offered) ? await offered : offered;
    const position = find(choices);
    if (position < 0) continue;
    const entry: BegunCall = { label, choice: choices[position], contested, immediate: true };
    begun.push(entry);
    ends.push(perform(session, call, entry));
  }
  if (begun.length === 0) return begun;
  await Promise.race(ends);
  await Promise.all(ends.filter((_, i) => !begun[i]!.contested));
  const graceMs = blockedAfterMs + blockedAfterFactor * (performance.now() - startedAt);
  await new Promise<void>((resolve) => {
    const timer = real.setTimeout(resolve, graceMs);
    void Promise.all(ends).then(() => {
      real.clearTimeout(timer);
      resolve();
    });
  });
  return begun;
}

async function perform<S>(session: Session<S>, call: Call<S>, entry: BegunCall): Promise<void> {
  const action: Call<S>['action'] = (...args) => {
    const answer = call.action!(...args);
    if (isPromise(answer)) entry.immediate = false;
    if (answer instanceof Promise) {
      // The callback of a promise that is already resolved is queued ahead of the marker.
      let isLate = false;
      const note = (value: unknown): void => {
        entry.immediate = !isLate;
        entry.isVoid = value === undefined;
      };
      answer.then(note, note);
      void Promise.resolve().then(() => (isLate = true));
    }
    return answer;
  };
  try {
    entry.result = { answer: await session.live.perform({ ...call, action }, entry.choice) };
  } catch (error) {
    entry.result = { error };
  }
}
