/** Ends a run because a statement or a connection would leave the scratch database. */
import { basename } from 'node:path';
import { nextTurn } from '../runtime/realTimers.ts';
import { commandScope, currentHost, type StoreHost } from '../runtime/storeHost.ts';
import { captureSite, sourceOf, type CallSite } from '../runtime/callSites.ts';
import { usageError } from './errors.ts';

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

/**
 * Throws unless this is Bisim's own process. Elsewhere a test's hooks and timers share the modules of the code,
 * and could save what a search has invented. `name` is the function that declares a scratch store.
 */
export function requireOwnProcess(name: string): void {
  if (commandScope() !== undefined) return;
  const line = callerLine('races.ts:1');
  const file = line.replace(/:\d+$/, '').replaceAll('\\', '/');
  const example = file.replace(/[^/]*\.(test|spec)(\.\w+)$/, 'races$2');
  const next = `Export the binding from a file that no test imports, and give its path, as in \`conformanceSuite('./${basename(example)}')\` or \`replayBinding('${example}')\`.`;
  // A test runner shows only the message of an error at import.
  const error = usageError(
    `${name} at ${line} works only in Bisim's own process, where your real data is guarded. ${next}`,
    '',
  );
  currentHost()?.fail(error);
  throw error;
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
