/** The worker thread of `bisim linearize`. It checks the files that the pool sends to it. */
import type { FileResult } from '../history/linearizeFiles.ts';
import { HistoryError } from '../history/operation.ts';
import { answering } from '../model/workerJob.ts';
import { checkJob, type FileJob } from './checkFiles.ts';
import type { JobAnswer } from './inThreads.ts';

export const run = answering<FileJob, JobAnswer, FileResult>(
  'linearize',
  async (job, { signal, tell }) => {
    try {
      return { results: await checkJob(job, signal, tell) };
    } catch (error) {
      if (error instanceof HistoryError) return { bad: error.message };
      throw error;
    }
  },
);
