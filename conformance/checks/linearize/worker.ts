/** The worker thread of `bisim linearize`. It checks the files that the pool sends to it. */
import type { CheckedFile } from './linearizeFiles.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { createJobHandler } from '../../project/tasks/workerJob.ts';
import { checkJob, type FileJob } from './checkFiles.ts';
import type { FileJobResult } from './inThreads.ts';

export const run = createJobHandler<FileJob, FileJobResult, CheckedFile>(
  'linearize',
  async (job, { signal, report }) => {
    try {
      return { results: await checkJob(job, signal, report) };
    } catch (error) {
      if (error instanceof HistoryError) return { historyError: error.message };
      throw error;
    }
  },
);
