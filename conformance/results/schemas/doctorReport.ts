/** The schema of the output of `bisim doctor --json`. */
import { z } from 'zod';
import { problemFields } from './problem.ts';

export const doctorReportSchema = z.object({
  schema: z.literal('bisim.doctor.1'),
  ...problemFields,
  verdict: z.enum(['ok', 'violation', 'error']),
  findings: z.array(
    z.object({
      name: z.string(),
      /**
       * `absent`: something optional is not there. `missing`: something required is not there.
       * `wrong`: the project's files are invalid. `stale`: a generated file is out of date.
       */
      state: z.enum(['ok', 'absent', 'missing', 'wrong', 'stale']),
      /** A one-line description of the finding. */
      found: z.string(),
      /** Advice on how to fix it. Every failing finding should have it. */
      next: z.string().optional(),
    }),
  ),
});

export type DoctorReport = z.output<typeof doctorReportSchema>;
