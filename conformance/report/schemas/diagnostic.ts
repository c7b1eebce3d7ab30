/** The schema of a message about a place in a spec or cfg, as several reports include it. */
import { z } from 'zod';
import type { Diagnostic } from '../../base/errors/diagnostic.ts';

const position = z.number().int().nonnegative().optional();

export const diagnosticSchema: z.ZodType<Diagnostic> = z.object({
  severity: z.enum(['error', 'warning', 'note']),
  /** What is wrong, without the location. */
  message: z.string(),
  file: z.string().optional(),
  /** Lines and columns start at 1, and the end is inclusive. A tab advances to a multiple of 8. */
  line: position,
  column: position,
  endLine: position,
  endColumn: position,
  /** The text of `line`, with its tabs expanded. */
  source: z.string().optional(),
  /** The expressions involved and their values, both as TLA+ text. */
  values: z.array(z.object({ name: z.string(), value: z.string() })).optional(),
  /** Further facts, such as a related location or the original text of SANY or TLC. */
  notes: z.array(z.string()).optional(),
  /** The likely correction. */
  fix: z.string().optional(),
});
