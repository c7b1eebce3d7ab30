/** The schema of the problems in a JSON report. `results/problem.ts` describes their fields. */
import { z } from 'zod';
import type { Problem } from '../problem.ts';
import type { ReportedConsequences } from '../replay/consequences.ts';
import { consequencesSchema } from './consequences.ts';
import { placeSchema, severitySchema } from './diagnostic.ts';
import type { FieldsOf } from './fields.ts';

export interface SavedProblem extends Omit<Problem, 'detail' | 'origin' | 'restatesGap'> {
  /** The summary and the evidence as the terminal shows them, without the advice and the command. */
  readonly text: string;
  /** For a divergence of pure code: what the code alone can do. */
  readonly consequences?: ReportedConsequences | undefined;
}

const problemSchema: z.ZodType<SavedProblem> = z.object({
  kind: z.string(),
  severity: severitySchema,
  subject: z.string().optional(),
  summary: z.string(),
  places: z.array(placeSchema),
  text: z.string(),
  consequences: consequencesSchema.optional(),
  next: z.array(z.string()).optional(),
  repeat: z.string().optional(),
} satisfies FieldsOf<SavedProblem>);

export const problemFields = {
  /**
   * The errors, starting with the first failure, and then the warnings and notes. Absent if there
   * are none.
   */
  problemDetails: z.array(problemSchema).optional(),
};
