/**
 * A harness that makes simulated nodes follow behaviours of the spec Membership, and then injects
 * faults. `controls` are known-bad cases, which must fail, and `required` names the counters that
 * must be above zero.
 */
// A value import would load the whole toolkit a second time, from outside its bundle.
import type { Harness } from 'bisim';

/** Loading the store takes seconds, which the first tier saves, since it makes none of these runs. */
const loadRuns = () => import('../harnessRuns.ts');
const control = 'a leader that commits without a quorum';

export const harness: Harness = {
  follow: async (behaviour, seed) => (await loadRuns()).followThenFaults(behaviour, seed),
  // The runs have the same checks as those of replicationNodes, which has a control for each.
  controls: { [control]: async () => (await loadRuns()).controls[control]() },
  concurrent: true,
  required: ['client operations', 'steps judged', 'membership changes'],
  // The minimum fraction of tours (paths through the model's state graph) that the nodes must
  // follow. Unlike the model, nodes need a lease to change members and a leader to truncate, so
  // they cannot follow every tour.
  followedMin: 0.3,
  first: { tours: 0, seeds: 0 },
  fast: { tours: 1, seeds: 0 },
  long: { tours: 40, seeds: 0 },
};
