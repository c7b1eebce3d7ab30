/**
 * Makes the text of a generated file: zod schemas and TypeScript types of a spec's constants,
 * variables and action arguments, under one cfg. One start of Java, for SANY.
 *
 * A second description of the state would drift, so `bisim types` derives types from `TypeOK` and
 * the quantifiers of `Next`. Omitted variables are inferred from assignments, with a warning. If
 * that fails, they are typed as any TLA+ value. Hashes in the generated file reveal staleness
 * without Java. The types admit every reachable state, and possibly more.
 */
import { basename } from 'node:path';
import type { SpecFiles } from '../model/specFiles.ts';
import { behaviourSpec, standIn } from '../spec/behaviourSpec.ts';
import { parseCfg } from '../spec/cfg.ts';
import { checkCfg } from '../spec/checkCfg.ts';
import { declarationsOf } from '../spec/declarations.ts';
import type { SpecDeclarations } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { readSources } from '../spec/sourceText.ts';
import { SpecError } from '../spec/specError.ts';
import { translateNext } from '../spec/untranslated.ts';
import { actionTypes, type ActionType } from './actionTypes.ts';
import { givenTypes } from './constantTypes.ts';
import { ExpressionTypes } from './expressionType.ts';
import { fileText } from './fileText.ts';
import { headerLine } from './header.ts';
import { variableTypes } from './stateTypes.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import { type TlaType, unknownType, whyUnknown } from './tlaType.ts';

interface TypedName {
  readonly name: string;
  readonly type: TlaType;
  /** Where its type comes from, or why it is not known. */
  readonly from: string;
}

export interface SpecTypes {
  readonly module: string;
  readonly constants: readonly TypedName[];
  readonly variables: readonly TypedName[];
  readonly actions: readonly ActionType[];
  /** Why there are no actions, where Next cannot be taken apart. */
  readonly noActions?: string;
  /** What could not be typed: a line each. */
  readonly unknown: readonly string[];
}

interface TypesOptions {
  /** Where the file will stand. */
  readonly out: string;
  /** What it imports the toolkit from: "bisim" unless given. */
  readonly from?: string;
  readonly jar?: string;
  readonly signal?: AbortSignal;
}

interface TypesText {
  readonly text: string;
  readonly types: SpecTypes;
}

/** What the spec's types are, before they are text. */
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
  // What takes parameters is part of the spec, not a value that a binding could be given.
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

/** Types of nothing would pass for those of the algorithm. */
function refuseUntranslated({ module, variables }: SpecDeclarations, path: string): void {
  const next = variables.length === 0 ? translateNext(path) : undefined;
  if (next !== undefined) throw new SpecError('no-actions', `${module} has no variables`, next);
}

/** A spec that SANY reads has types, whatever shape its behaviours are written in. */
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
