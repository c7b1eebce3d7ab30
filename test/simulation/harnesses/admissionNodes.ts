/** Whole endpoints and nodes under overload, checked against the bounds of the admission specs. */
import { defineHarness, type HarnessRun } from 'bisim';
import { overloadTable } from '../capacity.ts';

async function run(seed: number, isEnforced = true): Promise<HarnessRun> {
  const { failure, served, throttled, serverChanges } = await overloadTable(seed, isEnforced);
  return {
    failure,
    counts: {
      'requests served': served,
      'requests throttled': throttled,
      'token server changes': serverChanges,
    },
  };
}

export const harness = defineHarness({
  run,
  controls: {
    'a table that is not throttled': () => run(0, false),
    'a partition that is not throttled': () => run(1, false),
  },
  required: ['requests served', 'requests throttled', 'token server changes'],
  fast: { tours: 0, seeds: 4 },
  long: { tours: 0, seeds: 200 },
});
