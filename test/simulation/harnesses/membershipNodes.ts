/** Whole nodes, driven by the behaviours of Membership. */
import { defineHarness } from 'bisim';
import { controls, followThenFaults } from '../harnessRuns.ts';

export const harness = defineHarness({
  follow: followThenFaults,
  controls,
  required: ['client operations', 'steps judged', 'membership changes'],
  // Unlike the models, nodes need a lease to change members and a leader to truncate, so they
  // cannot follow every tour (a path through the model's state graph).
  followedMin: 0.3,
  fast: { tours: 1, seeds: 0 },
  long: { tours: 40, seeds: 0 },
});
