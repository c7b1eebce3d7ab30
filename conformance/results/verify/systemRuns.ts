/** Divides the runs of the harnesses among the spec directories under which they count. */
import type { HarnessShare } from '../schemas/harnessReport.ts';
import type { HarnessCheck } from './verifyRun.ts';

/**
 * `shownDirectories` are those that have a check in the report. A run that names any other stays with
 * its harness, so that every run is counted once.
 */
export function sharesOf(
  harness: HarnessCheck,
  shownDirectories: ReadonlySet<string>,
): HarnessShare[] {
  const { room, verdict, tours, counterexamples, seeds, histories = 0, shares = [] } = harness;
  const shown = shares.filter((share) => shownDirectories.has(share.room));
  const rest = { room, verdict, runs: tours.run + counterexamples.run + seeds, histories };
  for (const share of shown) {
    rest.runs -= share.runs;
    rest.histories -= share.histories;
  }
  // An inconclusive harness may have missed a goal or a run of any of its protocols.
  const qualified = shown.map((share) => (verdict === 'unknown' ? { ...share, verdict } : share));
  return [rest, ...qualified];
}
