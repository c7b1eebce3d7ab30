/**
 * Reads and writes recorded/guards.json, which holds the last measurement of each replayed model of
 * a spec directory. It tells new guards from old ones, and spares measuring an unchanged model.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { writeAtomicallySync } from '../../base/io/writeAtomically.ts';
import { readManifest } from '../../project/config/manifests.ts';

const guardSchema = z.object({
  /** Relative to the project's root, with forward slashes. */
  file: z.string(),
  definition: z.string(),
  text: z.string(),
  /** An index into `significantLines`, which no comment changes. */
  lineIndex: z.int(),
  /** Set if it was new when it was recorded, and no replay had tested it. */
  isNew: z.literal(true).optional(),
});
export type Guard = z.output<typeof guardSchema>;

export const definitionOf = ({ file, definition }: Guard): string => `${file} ${definition}`;
/** Omits spaces, so that reformatting makes no guard new. */
export const idOf = (guard: Guard): string =>
  `${definitionOf(guard)} ${guard.text.replaceAll(' ', '')}`;

export interface Measurement {
  readonly hash: string;
  /** The guards that forbid a step. */
  readonly deciding: readonly Guard[];
  readonly idle: readonly Guard[];
}

const indexes = z.array(z.int());
const recordSchema = z
  .object({
    schema: z.literal('bisim.guards.1'),
    guards: z.array(guardSchema),
    models: z.array(
      z.object({ name: z.string(), hash: z.string(), deciding: indexes, idle: indexes }),
    ),
  })
  .refine(
    ({ guards, models }) =>
      models.every(({ deciding, idle }) => [...deciding, ...idle].every((i) => i in guards)),
    'a model refers to a guard that is not listed',
  );

const recordPath = (folder: string): string => join(folder, 'recorded', 'guards.json');

export function readGuardRecord(folder: string): [string, Measurement][] {
  if (!existsSync(recordPath(folder))) return [];
  const advice = 'Take it from version control again, or delete it and run bisim verify --record.';
  const { guards, models } = readManifest(recordPath(folder), recordSchema, advice);
  const at = (index: number): Guard => guards[index]!;
  return models.map(({ name, hash, deciding, idle }) => [
    name,
    { hash, deciding: deciding.map(at), idle: idle.map(at) },
  ]);
}

export function writeGuardRecord(folder: string, record: readonly [string, Measurement][]): void {
  const all = record.flatMap(([, { deciding, idle }]) => [...deciding, ...idle]);
  const guards = [...new Set(all.map((guard) => JSON.stringify(guard)))].sort();
  const indexOf = (guard: Guard): number => guards.indexOf(JSON.stringify(guard));
  const models = record.map(([name, { hash, deciding, idle }]) =>
    JSON.stringify({ name, hash, deciding: deciding.map(indexOf), idle: idle.map(indexOf) }),
  );
  const text = `{"schema":"bisim.guards.1","guards":[\n${guards.join(',\n')}\n],"models":[\n${models.join(',\n')}\n]}\n`;
  makeFolder(dirname(recordPath(folder)));
  writeAtomicallySync(recordPath(folder), text);
}
