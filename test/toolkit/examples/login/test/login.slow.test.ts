/** The example of docs/bisim/code.md, under the strict policy on gaps that the guide arrives at. */
import { conformanceSuite } from '../../../../../conformance/vitest.ts';
import { binding } from './loginBinding.ts';

conformanceSuite(binding, { steps: 1_000 });
