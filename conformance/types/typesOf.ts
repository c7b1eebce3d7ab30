// Generates the zod schemas and TypeScript types of a spec's constants, variables and action
// arguments under one cfg. Java starts once, for SANY.
//
// A hand-written description of the state would drift from the spec, so `bisim types` derives the
// types from `TypeOK` and the quantifiers of `Next`. Variables that `TypeOK` omits are inferred
// from assignments, with a warning. If that fails, they are typed as any TLA+ value. Hashes in the
// generated file reveal staleness without Java.
//
// Invariants:
// - The types admit every reachable state, and possibly more.
// - The generated file compiles under --strict, and the compiler checks the schemas against the
//   types.

import { basename } from 'node:path';
import type { SpecFiles } from '../model/specFiles.ts';
import { behaviourSpec, standIn } from '../spec/behaviourSpec.ts';
import { parseCfg } from '../spec/cfg.ts';
import { checkCfg } from '../spec/checkCfg.ts';
import { declarationsOf, type SpecDeclarations } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { readSources } from '../spec/sourceText.ts';
import { SpecError } from '../spec/specError.ts';
import { translateNext } from '../spec/untranslated.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import {
  actionTypes,
  givenTypes,
  variableTypes,
  type ActionType,
  type TypedName,
} from './declarationTypes.ts';
import { ExpressionTypes } from './expressionType.ts';
import { headerLine } from './staleTypes.ts';
import { laidOut, list, type Doc } from './layout.ts';
import { unknownType, whyUnknown, type TlaType } from './tlaType.ts';
import { key, objectSchema, quoted, schemaDoc, typeDoc } from './typeText.ts';

interface Named {
  readonly name: string;
  readonly type: TlaType;
}

function fileText(types: SpecTypes, from: string): string {
  const { module } = types;
  const body = [
    '/** The variables of a state, as bindings are given it and give it back. */',
    typeText('State', types.variables),
    '/** The constants, as a cfg gives them. */',
    typeText('Constants', types.constants),
    '/** By action: its arguments. */',
    argumentsText(types),
    'export type Action = keyof Arguments;\n',
    `export const actions = ${arrayText(types.actions.map(({ name }) => name))} as const satisfies readonly Action[];\n`,
    schemasText('variables', 'State', types.variables),
    'export const state: z.ZodType<State> = z.strictObject(variables);\n',
    schemasText('constants', 'Constants', types.constants),
    argumentSchemas(types),
    boundText(module),
  ].join('\n');
  return `${head(types)}${imports(body, from)}\n${anyText(body)}${body}`;
}

function head({ module, unknown }: SpecTypes): string {
  const lines = [`// Made by bisim types from ${module}; do not edit.`];
  if (unknown.length > 0) {
    lines.push('// Any TLA+ value, because the spec does not say more:');
    for (const each of unknown) lines.push(`// - ${each}`);
  }
  return `${lines.join('\n')}\n`;
}

function imports(body: string, from: string): string {
  const values = ['z'];
  if (/\bisModelValue\b/.test(body)) values.unshift('isModelValue');
  const types = ['Bound as ActionsOf'];
  if (/\bModelValue\b/.test(body)) types.push('ModelValue');
  types.push('Schemas');
  if (/\b(TlaValue|anyValue)\b/.test(body)) types.push('TlaValue');
  types.push('TypedBinding', 'TypedRunningBinding');
  const source = quoted(from);
  const list = (names: readonly string[]): string =>
    laidOut(listOf(names), 0, 'import type '.length, source.length + 7);
  return `import ${list(values)} from ${source};\nimport type ${list(types)} from ${source};\n`;
}

const listOf = (names: readonly string[]): Doc => list('{', names, '}', { spaced: true });

function anyText(body: string): string {
  if (!/\banyValue\b/.test(body)) return '';
  const test = '(value) => value !== undefined && value !== null';
  return `const anyValue = z.custom<TlaValue>(${test});\n\n`;
}

const rows = (all: readonly Named[]): string =>
  all
    .map(({ name, type }) => {
      const lead = `  readonly ${key(name)}: `;
      return `${comment(type)}${lead.trimEnd()}${padded(laidOut(typeDoc(type), 2, lead.length))};\n`;
    })
    .join('');

/** Prepends a space, unless the text is a multi-line union, which starts on the next line. */
const padded = (text: string): string => (text.startsWith('\n') ? text : ` ${text}`);

function comment(type: TlaType): string {
  const why = whyUnknown(type);
  return why === undefined ? '' : `  // ${why.replace(/\s+/g, ' ')}\n`;
}

function typeText(name: string, all: readonly Named[]): string {
  if (all.length === 0) return `export type ${name} = Readonly<Record<never, never>>;\n`;
  return `export type ${name} = {\n${rows(all)}};\n`;
}

const namedOf = (args: Readonly<Record<string, TlaType>>): Named[] =>
  Object.entries(args).map(([name, type]) => ({ name, type }));

function argumentsText({ actions }: SpecTypes): string {
  const all = actions.map(({ name, args, isOptional }) => {
    const fields = namedOf(args).map((each): Doc => [
      'readonly ',
      key(each.name),
      ': ',
      typeDoc(each.type),
    ]);
    const none = fields.length === 0;
    const doc = none
      ? 'Readonly<Record<never, never>>'
      : list('{', fields, '}', { spaced: true, separator: ';' });
    const lead = `  readonly ${key(name)}${isOptional ? '?' : ''}: `;
    return `${lead}${laidOut(doc, 2, lead.length)};\n`;
  });
  return `export type Arguments = {\n${all.join('')}};\n`;
}

function schemasText(name: string, type: string, all: readonly Named[]): string {
  const lines = all.map((each) => {
    const lead = `  ${key(each.name)}: `;
    return `${lead}${laidOut(schemaDoc(each.type), 2, lead.length)},\n`;
  });
  const open = lines.length === 0 ? '{}' : `{\n${lines.join('')}}`;
  return `export const ${name} = ${open} satisfies Schemas<${type}>;\n`;
}

function argumentSchemas({ actions }: SpecTypes): string {
  const lines = actions.map(({ name, args }) => {
    const lead = `  ${key(name)}: `;
    return `${lead}${laidOut(objectSchema(args, false), 2, lead.length)},\n`;
  });
  return `export const argumentsOf = {\n${lines.join('')}} satisfies Schemas<Arguments>;\n`;
}

function arrayText(names: readonly string[]): string {
  const lead = 'export const actions = '.length;
  return laidOut(
    list('[', names.map(quoted), ']'),
    0,
    lead,
    ' as const satisfies readonly Action[];'.length,
  );
}

function boundText(module: string): string {
  // A module name may begin with a digit, but a TypeScript type name may not.
  const name = module.replace(/^MC/, '').replace(/^(?=\d)/, '_');
  return `export interface Spec {
  readonly state: State;
  readonly constants: Constants;
  readonly arguments: Arguments;
}

/** For \`defineBinding<Code, ${name}Binding<Code>>\`: an action that is missing does not compile. */
export type ${name}Binding<Code> = TypedBinding<Code, Spec>;
export type Running${name}Binding<Subject> = TypedRunningBinding<Subject, Spec>;
export type Bound<Code> = ActionsOf<Code, Spec>;
`;
}

export interface SpecTypes {
  readonly module: string;
  readonly constants: readonly TypedName[];
  readonly variables: readonly TypedName[];
  readonly actions: readonly ActionType[];
  /** Why there are no actions, if Next cannot be split. */
  readonly noActions?: string;
  /** One line for each name that could not be typed. */
  readonly unknown: readonly string[];
}

interface TypesOptions {
  /** The path of the generated file. */
  readonly out: string;
  /** The module from which the generated file imports the toolkit. Default: "bisim". */
  readonly from?: string;
  readonly jar?: string;
  readonly signal?: AbortSignal;
}

interface TypesText {
  readonly text: string;
  readonly types: SpecTypes;
}

/** Infers a spec's types, without rendering them as source text. */
export async function inferTypes(
  files: Pick<SpecFiles, 'module' | 'cfg' | 'libraryPaths'>,
  o: Pick<TypesOptions, 'jar' | 'signal'> = {},
): Promise<SpecTypes> {
  const source = {
    module: files.module,
    libraryPaths: files.libraryPaths,
    ...(o.jar !== undefined && { jar: { jar: o.jar } }),
    ...(o.signal && { signal: o.signal }),
  };
  const cfg = parseCfg(readCfgText(files.cfg), files.cfg);
  const syntax = await loadSyntax(source);
  const declarations = declarationsOf(syntax);
  refuseUntranslated(declarations, files.module);
  checkCfg(cfg, syntax);
  const given = givenTypes(syntax, cfg);
  const types = new ExpressionTypes(syntax, given);
  const text = await readSources({ ...files, names: syntax.modules });
  const behaviour = attempt(() => behaviourSpec(syntax, text, cfg));
  const { initials, next } = behaviour.found ?? { initials: [], next: undefined };
  const { invariants } = cfg;
  const variables = variableTypes(types, declarations.variables, { initials, next, invariants });
  // An operator constant is part of the spec, and not a value that a binding could receive.
  const valued = declarations.constants.filter(
    (name) => !declarations.operatorConstants.includes(name),
  );
  const constants = valued.map((name) => {
    const type = given(name) ?? unknownType('the cfg gives it no value');
    return { name, type, from: basename(files.cfg) };
  });
  const replaced = new Set(cfg.constants.filter(({ kind }) => kind === '<-').map((c) => c.name));
  const told = attempt(() => {
    const own = next && standIn(syntax, next, cfg);
    return own ? actionTypes(types, own, { text, replaced, bound: new Set() }) : [];
  });
  const actions = told.found ?? [];
  const noActions = behaviour.why ?? told.why;
  const args = actions.flatMap(({ name, args: each }) =>
    Object.entries(each).map(([arg, type]) => ({ name: `${name}'s ${arg}`, type })),
  );
  const unknown = [...constants, ...variables, ...args].flatMap(({ name, type }) => {
    const why = whyUnknown(type);
    return why === undefined ? [] : [`${name}: ${why}`];
  });
  return {
    module: declarations.module,
    constants,
    variables,
    actions,
    unknown,
    ...(noActions === undefined ? {} : { noActions }),
  };
}

/**
 * Throws if the module contains a PlusCal algorithm that has not been translated yet. Its empty
 * types would otherwise be mistaken for those of the algorithm.
 */
function refuseUntranslated({ module, variables }: SpecDeclarations, path: string): void {
  const next = variables.length === 0 ? translateNext(path) : undefined;
  if (next !== undefined) throw new SpecError('no-actions', `${module} has no variables`, next);
}

/**
 * Returns a `SpecError` as a message instead of throwing it, so that every spec that SANY parses
 * gets types, even if its Init and Next cannot be analyzed.
 */
function attempt<T>(read: () => T): { readonly found?: T; readonly why?: string } {
  try {
    return { found: read() };
  } catch (error) {
    if (error instanceof SpecError) return { why: error.message };
    throw error;
  }
}

/** Generates the TypeScript source that `bisim types` writes for a spec. */
export async function typesOf(files: SpecFiles, o: TypesOptions): Promise<TypesText> {
  const types = await inferTypes(files, o);
  const { from = 'bisim' } = o;
  const text = fileText(types, from);
  return { text: `${headerLine(o.out, files, { from, text })}\n${text}`, types };
}
