/**
 * A harness that overloads a table on simulated endpoints and nodes, and checks the admitted
 * traffic against the bounds of the admission specs.
 */
import { defineHarness, type HarnessRun } from 'bisim';
import { overloadTable } from '../capacity.ts';

async function runOverload(seed: number, isEnforced = true): Promise<HarnessRun> {
  const result = await overloadTable(seed, isEnforced);
  const { failure, served, throttled, serverChanges, unjudged } = result;
  return {
    failure,
    counts: {
      'requests served': served,
      'requests throttled': throttled,
      'token server changes': serverChanges,
      'blind writes over larger items': result.blindWritesOverLargerItems,
      'full batches served in part': result.fullBatchesServedInPart,
      'grants at a changed rate': result.grantsAtChangedRate,
    },
    skipped: unjudged > 0 ? { 'requests whose cost no client can know': unjudged } : undefined,
  };
}

const goals = [
  'requests served',
  'requests throttled',
  'token server changes',
  'blind writes over larger items',
  'full batches served in part',
  'grants at a changed rate',
];

export const harness = defineHarness({
  run: runOverload,
  // Known-bad cases: with throttling switched off, the run must fail.
  controls: {
    'a table that is not throttled': () => runOverload(5, false),
    'a partition that is not throttled': () => runOverload(2, false),
  },
  required: goals,
  first: { tours: 0, seeds: 1, required: goals },
  // The sixth seed repeats the first load, so that `--tier rest` reaches every goal too.
  fast: { tours: 0, seeds: 6 },
  long: { tours: 0, seeds: 200 },
});
