/** Reads and writes the file of a project's baseline. */
import { lstatSync } from 'node:fs';
import { z } from 'zod';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { writeAtomicallySync } from '../../base/io/writeAtomically.ts';
import { keyOfEntry, mergeEntries, type Baseline } from '../../base/verdict/baseline.ts';
import { migratedEntry } from '../../base/verdict/formerIds.ts';
import { NotUtf8Error, readText } from '../../base/io/utf8.ts';

const format = 'bisim.baseline.1';

export const baselineEntrySchema = z.strictObject({
  id: z.string(),
  subject: z.string().optional(),
  name: z.string().optional(),
  content: z.string().optional(),
  site: z
    .object({
      syntax: z.string(),
      copies: z.int().positive().optional(),
      functionSyntax: z.string().optional(),
    })
    .optional(),
  count: z.int().positive(),
  text: z.string().optional(),
});

const functionNames = z.record(z.string(), z.array(z.string()));

const fileSchema = z.strictObject({
  schema: z.literal(format),
  gaps: z
    .array(baselineEntrySchema)
    .refine((gaps) => new Set(gaps.map(keyOfEntry)).size === gaps.length, 'an entry occurs twice'),
  samples: z.array(
    z.strictObject({
      binding: z.string(),
      size: z.int(),
      seed: z.int(),
      undrawn: z.record(z.string(), z.string()),
      survivors: z.record(z.string(), z.string()).optional(),
    }),
  ),
  functions: z
    .strictObject({ tier: z.string(), called: functionNames, uncalled: functionNames })
    .optional(),
});

/** Returns undefined only if there is no such file. */
export function readBaseline(path: string): Baseline | undefined {
  const stored = readAsStored(path);
  return stored && { ...stored, gaps: mergeEntries(stored.gaps.map(migratedEntry)) };
}

function readAsStored(path: string): Baseline | undefined {
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return undefined;
  try {
    const text = readText(path);
    if (/^(<{7}|={7}|>{7})/m.test(text)) throw new Error('it has merge conflicts');
    return fileSchema.parse(JSON.parse(text));
  } catch (cause) {
    if (cause instanceof NotUtf8Error) throw cause;
    const reason = cause instanceof z.ZodError ? z.prettifyError(cause) : (cause as Error).message;
    throw new UsageError(
      'bad-baseline',
      `${path} is not a valid baseline: ${reason}`,
      'Repair it, or restore one version of it from version control. To start again, delete it and run bisim verify --baseline.',
      cause,
    );
  }
}

/** The order depends on no locale, so equal baselines have equal files. */
export function writeBaseline(path: string, baseline: Baseline): void {
  const gaps = baseline.gaps.toSorted((a, b) => (keyOfEntry(a) < keyOfEntry(b) ? -1 : 1));
  const samples = baseline.samples.toSorted((a, b) => (a.binding < b.binding ? -1 : 1));
  const content = { schema: format, gaps, samples, functions: baseline.functions };
  // Writing an equal file would undo the work of a formatter.
  if (JSON.stringify(content) === JSON.stringify(readAsStored(path))) return;
  try {
    writeAtomicallySync(path, `${JSON.stringify(content, null, 2)}\n`);
  } catch (cause) {
    const message = `${path} cannot be written: ${(cause as Error).message}`;
    throw new EnvironmentError('disk', message, 'Make its folder writable, or free space.', cause);
  }
}
