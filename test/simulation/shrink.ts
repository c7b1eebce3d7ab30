/** Makes a seed that fails small: fewer faults and fewer clients, as long as it fails for the same reason. */
import { storm } from './storm.ts';
import type { StormResult } from './stormOptions.ts';
import type { StormOptions } from './stormOptions.ts';

/** The kind of a failure: what stands before the first colon, without its numbers. */
const kindOf = ({ failure }: StormResult): string | undefined =>
  failure?.split(':')[0]?.replace(/\d+/g, '');

export interface Shrunk {
  readonly options: StormOptions;
  readonly result: StormResult;
}

/** `options`: that it failed with. `limitMs`: of the real clock; what was reached by then is given. */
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

/** What shows it again. */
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
