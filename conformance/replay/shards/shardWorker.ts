/**
 * One worker thread of a replay: runs one shard, tells how far it is, ends when it is told to. What
 * must hold: an error of the user's making crosses as data, and what the code throws where nobody
 * waits for it is a failure of the code, not the end of the run.
 */
import { setImmediate } from 'node:timers/promises';
import { answering } from '../../model/workerJob.ts';
import { runShard, withFailures } from './runShard.ts';
import type { ShardResult } from './shard.ts';
import type { ShardProgress, WorkerShard } from './shardPool.ts';
import { UncaughtErrors } from './uncaughtErrors.ts';

const tellEveryMs = 100;

// Exiting would end the thread without saying which step did it.
process.exit = (code): never => {
  throw new Error(`process.exit(${code ?? ''}) was called`);
};

export const run = answering<WorkerShard, ShardResult, ShardProgress>(
  'replay',
  async ({ job, noted }, { signal, tell }) => {
    const strays = new UncaughtErrors();
    const stray = strays.add;
    process.on('uncaughtException', stray);
    process.on('unhandledRejection', stray);
    let toldAt = 0;
    const onProgress = (done: number, total: number | undefined): void => {
      const now = performance.now();
      if (now - toldAt < tellEveryMs) return;
      toldAt = now;
      tell({ done, total });
    };
    try {
      const answer = await runShard(job, { signal, onProgress, noted, strays });
      // What was rejected unseen is reported once the microtasks have run dry.
      await setImmediate();
      return withFailures(answer, strays.unlocated());
    } finally {
      process.off('uncaughtException', stray);
      process.off('unhandledRejection', stray);
    }
  },
);
