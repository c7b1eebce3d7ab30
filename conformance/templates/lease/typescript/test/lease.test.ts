/** Runs paths that cover the model, schedules of concurrent calls, and random walks. */
import { conformanceSuite } from 'bisim/vitest';
import { lease } from './leaseBinding.ts';

conformanceSuite(lease);
