/** The schema of a client's operation in a report. */
import { z } from 'zod';
import type { Operation } from '../../project/binding/operation.ts';
import { count, type FieldsOf } from './fields.ts';

const text = z.string().exactOptional();
const spellings = { invoke: text, return: text, key: text, value: text, result: text };

export const operationSchema = z.object({
  process: z.union([z.string(), z.number()]),
  op: z.string(),
  key: z.unknown().optional(),
  value: z.unknown().optional(),
  result: z.unknown().optional(),
  /** If the times are dates or very large numbers, they are relative to the first in the history. */
  invoke: z.number(),
  /** For a coarse date, this includes the tick by which it may have been rounded down. */
  return: z.number().nullable(),
  status: z.enum(['ok', 'fail', 'info']),
  eventual: z.boolean().optional(),
  token: z.string().optional(),
  position: z.number().optional(),
  /** The operation's place in its file, and its original spellings. */
  sourceLocation: z.object({ file: z.string(), line: count, ...spellings }).optional(),
} satisfies FieldsOf<Operation>);
