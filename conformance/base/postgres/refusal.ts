/** Ends a run because a statement or a connection would leave the scratch database. */
import { nextTurn } from '../runtime/realTimers.ts';
import type { StoreHost } from '../runtime/storeHost.ts';
import { captureSite, sourceOf, type CallSite } from '../runtime/callSites.ts';

/** Makes the error that names a source line. */
export type Refusal = (line: string) => Error;

/** A query builder puts many frames between the code and `pg`. */
const framesMax = 100;
const ticksMax = 10;
/** Later attempts get no answer, or code that retries for ever would outlive its run. */
const answersMax = 100;
const attempts = new WeakMap<object, number>();

/** The line of the user's code that is running, as in `src/notes.ts:6`, or else that of `related`. */
export function callerLine(fallback = 'an unknown line', related?: CallSite): string {
  const { stack, origin } = captureSite(callerLine, framesMax);
  const lines = [origin, related].flatMap((site) => sourceOf(stack, site).source ?? []);
  return lines.find((line) => !line.includes('node_modules')) ?? lines[0] ?? fallback;
}

/** Fails the run, and returns the answer for the code, which may well swallow it. */
export async function refuse(
  host: Pick<StoreHost, 'fail'>,
  refusal: Refusal,
  related?: CallSite,
): Promise<never> {
  let line = callerLine(undefined, related);
  for (let tick = 0; tick < ticksMax && line.includes('node_modules'); tick += 1) {
    // A lazy query starts in `then`, so the code is on the stack only once it awaits this promise.
    await Promise.resolve();
    line = callerLine(line);
  }
  const error = refusal(line);
  const attempt = (attempts.get(host) ?? 0) + 1;
  attempts.set(host, attempt);
  host.fail(error);
  await (attempt > answersMax ? new Promise(() => undefined) : nextTurn());
  // The runtime learns of a call only when its synchronous part has returned.
  host.fail(error);
  throw error;
}
