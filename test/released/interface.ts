/**
 * Describes the public interface of a built checkout as lists of strings, so that compatibility is list
 * inclusion. To add a release, save `describeInterface(checkout)` as `interface-COMMIT.json`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';

export type Lists = Readonly<Record<string, readonly string[]>>;

export interface Interface {
  /** Runtime exports, by entry point. */
  readonly exports: Lists;
  /** All declared exports, including types, by entry point. */
  readonly declarations: Lists;
  /** The gap ids: `all`, and those that are `acceptable` in a config. */
  readonly gaps: Lists;
  /**
   * The flags of each `bisim` command. Each flag is listed as `NAME`, and also as `NAME value` if
   * it takes a value, `NAME repeats` if it may be repeated, and `NAME=CHOICE` for each of its
   * choices.
   */
  readonly bisim: Lists;
  /** The flags of each `triad` command, in the same form. */
  readonly triad: Lists;
  /**
   * The fields of each command's JSON report, as `path: types`, with `?` after an optional path.
   */
  readonly reports: Lists;
  /** The fields of the files that users write, in the same form as `reports`. */
  readonly configs: Lists;
}

interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema | boolean;
  readonly $ref?: string;
}

function fieldsOf(root: JsonSchema): string[] {
  const fieldsByPath = new Map<
    string,
    { readonly types: Set<string>; readonly required: boolean }
  >();
  const visit = (schema: JsonSchema, path: string, required: boolean): void => {
    const { type, properties = {}, items, additionalProperties: additional } = schema;
    const isLiteral = schema.enum !== undefined || 'const' in schema;
    for (const entry of [type ?? (isLiteral ? 'value' : []), schema.$ref ?? []].flat()) {
      if (!fieldsByPath.has(path)) fieldsByPath.set(path, { types: new Set(), required });
      fieldsByPath.get(path)!.types.add(entry);
    }
    for (const entry of schema.anyOf ?? schema.oneOf ?? []) visit(entry, path, required);
    for (const [name, propertySchema] of Object.entries(properties)) {
      visit(
        propertySchema,
        path === '' ? name : `${path}.${name}`,
        schema.required?.includes(name) ?? false,
      );
    }
    if (items !== undefined) visit(items, `${path}[]`, true);
    if (typeof additional === 'object') visit(additional, `${path}.*`, true);
  };
  visit(root, '', true);
  return [...fieldsByPath].map(
    ([path, { types, required }]) =>
      `${path}${required ? '' : '?'}: ${[...types].sort().join('|')}`,
  );
}

/** Runs the command line of the module `program` in this process, because there are about sixty calls. */
async function runForStdout(program: string, ...args: string[]): Promise<string> {
  const { runCommandLine } = (await import(pathToFileURL(program).href)) as {
    runCommandLine: (args: readonly string[]) => Promise<void>;
  };
  const { write } = process.stdout;
  let output = '';
  process.stdout.write = (text: string): boolean => {
    output += text;
    return true;
  };
  await runCommandLine(args).finally(() => (process.stdout.write = write));
  return output;
}

/** Describes one entry of a command's help, such as `--config FILE  A cfg file (repeatable)`. */
function describeFlag(entry: string): string[] {
  const [, name = '', negation, value] =
    /^--([\w-]+)(?:, --([\w-]+))?(?: (\S+))?/.exec(entry) ?? [];
  return [
    name,
    ...(negation === undefined ? [] : [negation]),
    ...(value === undefined ? [] : [`${name} value`]),
    ...(/[(\s]repeatable\b/.test(entry) ? [`${name} repeats`] : []),
    ...(value !== undefined && /^[a-z]|\|/.test(value)
      ? value.split('|').map((each) => `${name}=${each}`)
      : []),
  ];
}

async function commandsOf(program: string): Promise<Lists> {
  const rows = (await runForStdout(program, '--help')).matchAll(/ {2}([a-z]+) {2,}[A-Z]/g);
  const names = [...rows].map(([, name = '']) => [name, name] as const);
  return mapValues(names, async (name) => {
    const help = await runForStdout(program, name, '--help-all');
    return (help.match(/(?<=^ {2})--.*(?:\n {3,}.*)*/gm) ?? []).flatMap(describeFlag);
  });
}

function declarationsOf(file: string): string[] {
  const text = readFileSync(file, 'utf8');
  const namesInExportLists = [...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(
    ([, names = '']) => names.split(',').flatMap((name) => /(\w+)\s*$/.exec(name)?.[1] ?? []),
  );
  const declarationMatches = text.matchAll(
    /^export (?:declare )?(?:function|class|const|interface|type) (\w+)/gm,
  );
  return [
    ...new Set([...namesInExportLists, ...[...declarationMatches].map(([, name = '']) => name)]),
  ].sort();
}

async function mapValues<T>(
  entries: readonly (readonly [string, T])[],
  describe: (value: T) => Promise<readonly string[]> | readonly string[],
): Promise<Lists> {
  const lists: Record<string, readonly string[]> = {};
  for (const [name, value] of entries) lists[name] = await describe(value);
  return lists;
}

const configSchemas = {
  'bisim.config.ts': ['conformance/config.js', 'configSchema'],
  scenario: ['conformance/results/schemas/scenario.js', 'scenarioFileSchema'],
} as const;

export async function describeInterface(root: string): Promise<Interface> {
  const load = async (path: string) =>
    (await import(pathToFileURL(join(root, path)).href)) as Record<string, unknown>;
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, { types: string; default: string }>;
  };
  const entries = Object.entries(exports).filter(([, entry]) => entry.types !== undefined);
  const bisim = join(root, 'dist/conformance/ui/commands/runCommandLine.js');
  const reports = (await runForStdout(bisim, 'schema', '--list')).trim().split(/\s+/);
  const { gapKinds } = await load('dist/conformance/base/verdict/gapKinds.js');
  const { acceptanceProblem } = (await load('dist/conformance/base/verdict/gapPolicy.js')) as {
    acceptanceProblem: (id: string) => string | undefined;
  };
  const gapIds = Object.keys(gapKinds as object);
  return {
    exports: await mapValues(entries, async (entry) => Object.keys(await load(entry.default))),
    declarations: await mapValues(entries, ({ types }) => declarationsOf(join(root, types))),
    gaps: { all: gapIds, acceptable: gapIds.filter((id) => acceptanceProblem(id) === undefined) },
    bisim: await commandsOf(bisim),
    triad: await commandsOf(join(root, 'dist/src/main/commandLine.js')),
    reports: await mapValues(
      reports.map((name) => [name, name] as const),
      async (name) => fieldsOf(JSON.parse(await runForStdout(bisim, 'schema', name)) as JsonSchema),
    ),
    configs: await mapValues(Object.entries(configSchemas), async ([path, name]) => {
      const schema = (await load(`dist/${path}`))[name] as z.ZodType;
      return fieldsOf(
        z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) as JsonSchema,
      );
    }),
  };
}
