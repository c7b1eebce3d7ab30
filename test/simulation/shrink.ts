/**
 * Shrinks a failing seed by removing faults and clients for as long as it still fails for the same
 * reason.
 */
import { storm } from './storm.ts';
import type { StormResult } from './stormOptions.ts';
import type { StormOptions } from './stormOptions.ts';

/** The kind of a failure is the text before its first colon, with numbers removed. */
const kindOf = ({ failure }: StormResult): string | undefined =>
  failure?.split(':')[0]?.replace(/\d+/g, '');

export interface Shrunk {
  readonly options: StormOptions;
  readonly result: StormResult;
}

/**
 * `given` holds the options of the failing run. `limitMs` is in real time, and the smallest failure
 * found by then is returned.
 */
export async function shrink(
  failed: StormResult,
  given: StormOptions,
  limitMs: number,
): Promise<Shrunk> {
  const endMs = performance.now() + limitMs;
  let best: Shrunk = { options: given, result: failed };
  const isSame = async (options: StormOptions): Promise<boolean> => {
    const result = await storm(options);
    if (kindOf(result) !== kindOf(failed)) return false;
    best = { options, result };
    return true;
  };
  for (const clients of [1, 2, 3, 5]) {
    if (performance.now() < endMs && (await isSame({ ...given, clients }))) break;
  }
  let only = failed.faults.map(({ place }) => place);
  for (let size = Math.ceil(only.length / 2); only.length > 0; size = Math.ceil(size / 2)) {
    for (let at = 0; at < only.length && performance.now() < endMs;) {
      const fewer = [...only.slice(0, at), ...only.slice(at + size)];
      if (await isSame({ ...best.options, only: fewer })) only = fewer;
      else at += size;
    }
    if (size === 1 || performance.now() >= endMs) break;
  }
  return best;
}

/** Returns the command that reproduces a run. */
export function commandOf({ seed, only, clients, ...o }: StormOptions): string {
  const flags = [
    `--seeds 1 --first ${seed}`,
    ...(o.tables === true ? ['--tables'] : []),
    ...(o.transactions === true ? ['--transactions'] : []),
    ...(o.splits === true ? ['--splits'] : []),
    ...(o.disasters === true ? ['--disasters'] : []),
    ...(o.held === true ? ['--held'] : []),
    ...(o.aimed === true ? ['--aimed'] : []),
    ...(clients === undefined ? [] : [`--clients ${clients}`]),
    ...(only === undefined ? [] : [`--only ${only.length === 0 ? 'none' : only.join(',')}`]),
  ];
  return `npm run storm -- ${flags.join(' ')} --verbose`;
}
