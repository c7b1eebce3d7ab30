/**
 * One worker thread of a replay: runs one share, tells how far it is, ends when it is told to. What
 * must hold: an error of the user's making crosses as data, and what the code throws where nobody
 * waits for it is a failure of the code, not the end of the run.
 */
import { setImmediate } from 'node:timers/promises';
import { errorOf, type Failure } from '../failure.ts';
import { failureText } from '../failureText.ts';
import { answering } from '../../model/workerJob.ts';
import { runShare } from './runShare.ts';
import type { ShareAnswer } from './share.ts';
import type { ShareProgress, WorkerShare } from './sharePool.ts';

const tellEveryMs = 100;

export const run = answering<WorkerShare, ShareAnswer, ShareProgress>(
  'replay',
  async ({ job, noted }, { signal, tell }) => {
    const strays: unknown[] = [];
    const stray = (error: unknown): void => {
      strays.push(error);
    };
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
      const answer = await runShare(job, { signal, onProgress, noted });
      // What was rejected unseen is reported once the microtasks have run dry.
      await setImmediate();
      return withStrays(answer, strays);
    } finally {
      process.off('uncaughtException', stray);
      process.off('unhandledRejection', stray);
    }
  },
);

function withStrays(answer: ShareAnswer, strays: readonly unknown[]): ShareAnswer {
  if (strays.length === 0) return answer;
  const failures = strays.slice(0, 3).map((thrown) => ({ failure: strayFailure(thrown) }));
  return {
    ...answer,
    verdict: 'violation',
    failures: [...answer.failures, ...failures],
    failureCount: answer.failureCount + strays.length,
  };
}

function strayFailure(thrown: unknown): Failure {
  const error = errorOf(thrown);
  const summary = `uncaught exception in the code under test: ${error.message}`;
  const report = { kind: 'threw' as const, summary, differences: [], error };
  return { ...report, text: failureText(report) };
}
