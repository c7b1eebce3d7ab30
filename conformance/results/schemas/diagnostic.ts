/** The schema of a message about a place in a spec or cfg, as several reports include it. */
import { z } from 'zod';
import type { Diagnostic, Place } from '../../base/errors/diagnostic.ts';
import { count, namedValue, type FieldsOf } from './fields.ts';

const position = count.optional();

const placeFields = {
  file: z.string().optional(),
  line: position,
  column: position,
  endLine: position,
  endColumn: position,
  callLine: position,
  source: z.string().optional(),
  values: z.array(namedValue).optional(),
  notes: z.array(z.string()).optional(),
};

export const severitySchema = z.enum(['error', 'warning', 'note']);

export const placeSchema: z.ZodType<Place> = z.object({
  ...placeFields,
  label: z.string().optional(),
} satisfies FieldsOf<Place>);

export const diagnosticSchema: z.ZodType<Diagnostic> = z.object({
  severity: severitySchema,
  message: z.string(),
  ...placeFields,
  fix: z.string().optional(),
} satisfies FieldsOf<Diagnostic>);
