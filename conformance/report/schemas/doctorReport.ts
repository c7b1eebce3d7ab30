/** The schema of the output of `bisim doctor --json`. */
import { z } from 'zod';

export const doctorReportSchema = z.object({
  schema: z.literal('bisim.doctor.1'),
  verdict: z.enum(['ok', 'violation', 'error']),
  findings: z.array(
    z.object({
      name: z.string(),
      state: z.enum(['ok', 'absent', 'missing', 'wrong', 'stale']),
      /** A one-line description of the finding. */
      found: z.string(),
      /** Advice on how to fix it. */
      next: z.string().optional(),
    }),
  ),
});

export type DoctorReport = z.output<typeof doctorReportSchema>;
