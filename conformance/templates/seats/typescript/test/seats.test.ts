/** Runs paths that cover the model, schedules of concurrent calls, and random walks. */
import { conformanceSuite } from 'bisim/vitest';

// Given by its path, the binding runs in a process of its own, where Bisim guards your other databases.
conformanceSuite('./seatsBinding.ts', { steps: 2_000 });
