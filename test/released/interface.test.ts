/**
 * What a program or script written against the first released version (8fc4b4c) uses is still there:
 * `interface.json` is what that version exported, took as flags, and printed with --json.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { isReportingCommand, reportSchema } from '../../conformance/report/reportSchemas.ts';

interface Released {
  readonly exports: Readonly<Record<string, readonly string[]>>;
  readonly bisim: Readonly<Record<string, readonly string[]>>;
  readonly triad: Readonly<Record<string, readonly string[]>>;
  /** Of each report `path: types`, with `?` after what may be missing. */
  readonly reports: Readonly<Record<string, readonly string[]>>;
}

const repository = join(import.meta.dirname, '../..');
const released = JSON.parse(
  readFileSync(join(import.meta.dirname, 'interface.json'), 'utf8'),
) as Released;
const lacking = (then: readonly string[], now: readonly string[]): string[] =>
  then.filter((name) => !now.includes(name));

it.each(Object.entries(released.exports))('bisim%s exports what it did', async (entry, names) => {
  const now = (await import(`bisim${entry.slice(1)}`)) as object;
  expect(lacking(names, Object.keys(now))).toEqual([]);
});

const programs = { bisim: 'dist/conformance/cli.js', triad: 'dist/src/main.js' } as const;

describe.each(['bisim', 'triad'] as const)('%s', (program) => {
  it.each(Object.entries(released[program]))('%s takes the flags it took', async (verb, flags) => {
    const args = [join(repository, programs[program]), verb, '--help'];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    const now = [...stdout.matchAll(/--([a-z-]+)/g)].map(([, name = '']) => name);
    expect(lacking(flags, now)).toEqual([]);
  });
});

interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly anyOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema | boolean;
  readonly $ref?: string;
}

/** Collects the types that stand at each path of a schema. */
function shape(
  schema: JsonSchema,
  path: string,
  found: Map<string, { readonly types: Set<string>; readonly required: boolean }>,
  required = true,
): void {
  const { type, properties = {}, items, additionalProperties: others } = schema;
  const isValue = schema.enum !== undefined || 'const' in schema;
  const types = [type ?? (isValue ? 'value' : []), schema.$ref ?? []].flat();
  for (const one of types) {
    if (!found.has(path)) found.set(path, { types: new Set(), required });
    found.get(path)!.types.add(one);
  }
  for (const one of schema.anyOf ?? []) shape(one, path, found, required);
  for (const [name, part] of Object.entries(properties)) {
    const isRequired = schema.required?.includes(name) ?? false;
    shape(part, path === '' ? name : `${path}.${name}`, found, isRequired);
  }
  if (items !== undefined) shape(items, `${path}[]`, found);
  if (typeof others === 'object') shape(others, `${path}.*`, found);
}

it.each(Object.entries(released.reports))(
  'the report of %s has the fields it had, of the same types',
  async (name, then) => {
    if (!isReportingCommand(name)) throw new Error(`${name} has no schema any more`);
    const found = new Map<string, { types: Set<string>; required: boolean }>();
    shape(z.toJSONSchema(await reportSchema(name)) as JsonSchema, '', found);
    const now = [...found].map(
      ([path, { types, required }]) =>
        `${path}${required ? '' : '?'}: ${[...types].sort().join('|')}`,
    );
    expect(lacking(then, now)).toEqual([]);
  },
);
