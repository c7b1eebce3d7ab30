/** The schema of the output of `bisim worker --json`. */
import { z } from 'zod';
import { problemFields } from './problem.ts';

export const workerReportSchema = z.object({
  schema: z.literal('bisim.worker.1'),
  ...problemFields,
  verdict: z.enum(['ok', 'error', 'unknown', 'interrupted']),
  host: z.string(),
  port: z.number().int(),
  threads: z.number().int(),
  jar: z.string(),
  /** The worker's last message. */
  message: z.string(),
  seconds: z.number(),
});

export type WorkerReport = z.output<typeof workerReportSchema>;
