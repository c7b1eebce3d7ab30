/** The example of "Calls that wait" in docs/bisim/reference/binding.md, under a strict policy on gaps. */
import { conformanceSuite } from '../../../../conformance/vitest.ts';
import { isLong } from '../../../tier.ts';
import { binding } from './binding.ts';

// The smaller model completes a bound of schedules in a fraction of the steps.
conformanceSuite(binding, isLong ? {} : { model: 'OnePermit.cfg', steps: 1_200 });
