/** Runs paths that cover the model, schedules of concurrent calls, and random walks. */
import { conformanceSuite } from 'bisim/vitest';
import { seats } from './seatsBinding.ts';

conformanceSuite(seats, { steps: 2_000 });
