/** The example as its users test it: the suite that its binding makes. Each step costs several round trips. */
import { conformanceSuite } from '../../../../conformance/vitest.ts';
import { lock } from './binding.ts';

conformanceSuite(lock, { steps: 1_000 });
