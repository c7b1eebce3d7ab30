/** Reduces a failing case to fewer calls, an earlier state, no gap and a shorter follow-up. */
import { performance } from 'node:perf_hooks';
import type { Failure } from '../failure.ts';
import type { CaseResult } from './overlapRun.ts';
import { noGap, type OverlapCase, type Pair } from './plan.ts';

interface Shrinker {
  run(given: OverlapCase): Promise<CaseResult>;
  shallower(pair: Pair): readonly Pair[];
}

const runsMax = 300;
const millisecondsMax = 10_000;
const seedsPerFollowUp = 12;
const unrepeatable =
  'the failure did not reproduce: it depends on real time, real I/O or unseeded randomness (see `deterministic` in the binding)';

/** The returned failure is one that a run produced. */
export async function shrinkOverlap(
  found: { readonly given: OverlapCase; readonly failure: Failure },
  { run, shallower }: Shrinker,
): Promise<Failure> {
  let best = found;
  // Each further run would wait for the timeout again.
  if (found.failure.kind === 'no-answer') return found.failure;
  const until = performance.now() + millisecondsMax;
  let runs = 0;
  const length = ({ path = [] }: Failure): number => path.length;
  const adoptFirst = async (candidates: readonly OverlapCase[]): Promise<boolean> => {
    for (const given of candidates) {
      runs += 1;
      if (runs > runsMax || performance.now() > until) return false;
      const failure = await run(given);
      if (typeof failure !== 'object' || failure.kind !== found.failure.kind) continue;
      if (failure.overlap === undefined || length(failure) > length(best.failure)) continue;
      best = { given, failure };
      return true;
    }
    return false;
  };
  if (!(await adoptFirst([found.given])))
    return { ...found.failure, text: `${found.failure.text}\n${unrepeatable}` };
  await adoptFirst(withoutOneCall(best.given));
  await adoptFirst(withShorterFollowUp(best.given, best.failure));
  await adoptFirst(shallower(best.given).map((pair) => ({ ...best.given, ...pair })));
  if (best.given.gap.count > 0) await adoptFirst([{ ...best.given, gap: noGap }]);
  return best.failure;
}

function withoutOneCall(given: OverlapCase): OverlapCase[] {
  if (given.edges.length <= 2) return [];
  return given.edges.map((_, i) => ({ ...given, edges: given.edges.toSpliced(i, 1) }));
}

/** The seed picks the follow-up's steps, so other seeds may fail sooner. */
function withShorterFollowUp(given: OverlapCase, { step = 0, overlap }: Failure): OverlapCase[] {
  const taken = step - (overlap?.step ?? step) - given.edges.length;
  return Array.from({ length: Math.max(0, taken) * seedsPerFollowUp }, (_, i) => ({
    ...given,
    followUp: 1 + Math.floor(i / seedsPerFollowUp),
    seed: given.seed + (i % seedsPerFollowUp),
  }));
}
