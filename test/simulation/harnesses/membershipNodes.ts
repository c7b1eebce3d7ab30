/**
 * A harness that makes simulated nodes follow behaviours of the spec Membership, and then injects
 * faults. `controls` are known-bad cases, which must fail, and `required` names the counters that
 * must be above zero.
 */
import { defineHarness } from 'bisim';
import { controls, followThenFaults } from '../harnessRuns.ts';

const control = 'a leader that commits without a quorum';

export const harness = defineHarness({
  follow: followThenFaults,
  // The runs have the same checks as those of replicationNodes, which has a control for each.
  controls: { [control]: controls[control] },
  concurrent: true,
  required: ['client operations', 'steps judged', 'membership changes'],
  // The minimum fraction of tours (paths through the model's state graph) that the nodes must
  // follow. Unlike the model, nodes need a lease to change members and a leader to truncate, so
  // they cannot follow every tour.
  followedMin: 0.3,
  fast: { tours: 1, seeds: 0 },
  long: { tours: 40, seeds: 0 },
});
