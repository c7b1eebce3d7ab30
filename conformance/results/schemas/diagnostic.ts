/** The schema of a message about a place in a spec or cfg, as several reports include it. */
import { z } from 'zod';
import type { Diagnostic } from '../../base/errors/diagnostic.ts';
import { count, namedValue, type FieldsOf } from './fields.ts';

const position = count.optional();

export const diagnosticSchema: z.ZodType<Diagnostic> = z.object({
  severity: z.enum(['error', 'warning', 'note']),
  message: z.string(),
  file: z.string().optional(),
  line: position,
  column: position,
  endLine: position,
  endColumn: position,
  source: z.string().optional(),
  values: z.array(namedValue).optional(),
  notes: z.array(z.string()).optional(),
  fix: z.string().optional(),
} satisfies FieldsOf<Diagnostic>);
