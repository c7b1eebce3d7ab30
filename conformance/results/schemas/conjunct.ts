/** The schemas of the parts of a formula that several reports name. Values are TLA+ text. */
import { z } from 'zod';
import type { Conjunct, LogEntry, LogRejection, QuotedConjunct } from '../../tla/value/conjunct.ts';
import { count, namedValue, values, type FieldsOf } from './fields.ts';

export const conjunctSchema = z.object({
  text: z.string(),
  file: z.string(),
  line: count,
  column: count,
  values: values.optional(),
  witnesses: z.array(namedValue).readonly().optional(),
  outlier: z.string().optional(),
} satisfies FieldsOf<Conjunct>);

export const quotedConjunctSchema = conjunctSchema.extend({
  endLine: count,
  endColumn: count,
  source: z.string(),
  definitions: z.array(z.string()).readonly(),
  assignments: z
    .array(conjunctSchema.pick({ text: true, file: true, line: true, column: true }))
    .readonly()
    .optional(),
} satisfies FieldsOf<Omit<QuotedConjunct, keyof Conjunct | 'cause'>>);

const logEntry = z.object({
  file: z.string(),
  line: count.optional(),
  array: z.string().optional(),
  number: count,
  text: z.string(),
} satisfies FieldsOf<LogEntry>);

export const logRejectionSchema = z.object({
  event: logEntry,
  lastMatched: logEntry.optional(),
  state: values,
  falseGuards: z
    .array(quotedConjunctSchema.extend({ cause: quotedConjunctSchema.optional() }))
    .readonly(),
} satisfies FieldsOf<LogRejection>);
