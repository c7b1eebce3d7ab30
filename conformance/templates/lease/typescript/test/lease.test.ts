/** Runs paths that cover the model, schedules of concurrent calls, and random walks. */
import { conformanceSuite } from 'bisim/vitest';

conformanceSuite('./leaseBinding.ts');
