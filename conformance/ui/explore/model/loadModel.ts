// Reads and compiles a model for the explorer. This needs Node and Java; running the result needs neither.

import { basename, dirname } from 'node:path';
import { runInThisContext } from 'node:vm';
import { referencedEnvironmentVariables } from '../../../checks/modelCheck/tlcInputs.ts';
import { checkCfg } from '../../../tla/engine/entry/hosted.ts';
import { checkedAssumptions, orderRules } from '../../../tla/engine/entry/terms.ts';
import { textOf, UnsupportedError } from '../../../tla/engine/entry/values.ts';
import { withDefinitions } from '../../../tla/modules/withDefinitions.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { readNext } from '../../../tla/spec/actions.ts';
import { behaviourSpec, resolveOverride } from '../../../tla/spec/behaviourSpec.ts';
import { parseCfg, type Cfg } from '../../../tla/spec/cfg.ts';
import { effectiveCfg } from '../../../tla/spec/effectiveCfg.ts';
import { declarationsOf, splitRulesFor } from '../../../tla/spec/declarations.ts';
import { loadSyntax, type SpecSource } from '../../../tla/spec/loadSpec.ts';
import { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import { nextLeaves } from '../../../tla/spec/nextLeaves.ts';
import { readModuleFrom, readSources } from '../../../tla/spec/sourceText.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import {
  spanLocation,
  spanOf,
  type Definition,
  type SpecSyntax,
} from '../../../tla/spec/syntax.ts';
import { isTerminating } from '../../../tla/spec/terminating.ts';
import { importedCode } from '../../../tla/tlc/sideEffects.ts';
import type { ModelSignature } from './codeUnderTest.ts';
import { withLimits, tryEvaluate } from './limits.ts';
import { Model, type Compiled, type Factory, type ModelData, type UnitData } from './model.ts';
import { writeExpressions, writeModel, type NamedDisjunct, type Source } from './writeModel.ts';
import { algorithmMapOf } from '../../../tla/modules/algorithmMap.ts';
import { assertProcessIds } from '../../../checks/modelCheck/pluscal/processIds.ts';

export interface ModelFiles extends SpecSource {
  readonly cfg: string;
  /** Replaces the content of `cfg`. */
  readonly cfgText?: string | undefined;
  /** The names of the actions that the binding implements, if there is a binding. */
  readonly bound?: readonly string[] | undefined;
  readonly watches?: readonly string[] | undefined;
}

export type CompiledSource<Data extends UnitData = UnitData> = Compiled<Data> & Source<Data>;

export interface LoadedModel {
  readonly model: CompiledSource<ModelData>;
  readonly signature: ModelSignature;
  /** Module texts by name, as the user wrote them and without the standard modules. */
  readonly sources: Readonly<Record<string, string>>;
  readonly watches: readonly string[];
  readonly compile: (expressions: readonly string[]) => Promise<CompiledSource>;
}

async function moduleSources(
  files: ModelFiles,
  syntax: SpecSyntax,
): Promise<Record<string, string>> {
  const folders = [dirname(files.module), ...(files.libraryPaths ?? [])];
  const sources: [string, string][] = [];
  for (const name of new Set([syntax.root, ...syntax.modules])) {
    const generated = files.modules?.find((each) => each.name === name);
    const text = generated?.text ?? (await readModuleFrom(folders, name));
    if (text !== undefined) sources.push([name, text]);
  }
  return Object.fromEntries(sources);
}

/** Splits Next into actions, with the same names and parameters as replay uses. */
async function namedDisjuncts(
  files: ModelFiles,
  syntax: SpecSyntax,
  cfg: Cfg,
): Promise<NamedDisjunct[] | undefined> {
  const text = await readSources({ ...files, names: syntax.modules });
  const names = { ...splitRulesFor(cfg, files.bound), text };
  try {
    const next = resolveOverride(syntax, behaviourSpec(syntax, text, cfg).next, cfg);
    const leaves = nextLeaves(syntax, next, names);
    return readNext(syntax, next, names).map(({ action, params }, i) => ({
      action,
      params:
        files.bound?.includes(action) === false && isTerminating(syntax, action)
          ? undefined
          : params,
      leaf: leaves[i]!,
    }));
  } catch (error) {
    // The engine also runs specs whose actions cannot be named.
    if (error instanceof SpecError && files.bound === undefined) return undefined;
    throw error;
  }
}

/** Rejects a model that cannot be stepped at all. The page shows any other evaluation error. */
function checkUsable(model: Model): void {
  for (const assumption of model.data.assumptions) {
    if (tryEvaluate(() => model.holds(assumption, undefined, [])).value !== false) continue;
    const advice = 'Correct the constants in the cfg.';
    throw new SpecError(
      'evaluation',
      'this ASSUME is false',
      advice,
      spanLocation(assumption.span),
    );
  }
  try {
    withLimits(() => model.eachState(undefined, () => false));
  } catch (error) {
    if (error instanceof UnsupportedError) throw error;
  }
}

function signatureOf(model: Model): ModelSignature {
  const { variables, parameterNames } = model.data;
  const constants = model.data.constants.flatMap((constant) => {
    const { value } = tryEvaluate(() => textOf(model.value(constant, undefined, [])));
    return value === undefined ? [] : [[constant.name, value] as const];
  });
  return { variables, parameterNames, constants: Object.fromEntries(constants) };
}

async function load(files: ModelFiles): Promise<LoadedModel> {
  const cfgText = effectiveCfg({ ...files, cfg: files.cfgText ?? files.cfg }).text;
  const cfg = parseCfg(cfgText, files.cfg);
  const syntax = await loadSyntax(files);
  const declarations = declarationsOf(syntax);
  if (declarations.variables.length === 0)
    throw new SpecError(
      'no-actions',
      `${syntax.root} has no variables, so it has no states to explore`,
      'Use bisim check to evaluate its assumptions.',
    );
  checkCfg(cfg, syntax);
  await assertProcessIds(files, cfg);
  const sources = await moduleSources(files, syntax);
  const order = await orderRules({ ...files, cfgText });
  const code = importedCode(syntax.root, (name) => sources[name]);
  const environment = referencedEnvironmentVariables([...code.values()].join('\n'));
  const withFactory = <Data extends UnitData>(source: Source<Data>): CompiledSource<Data> => ({
    ...source,
    data: { ...source.data, environment },
    order,
    factory: runInThisContext(source.code) as Factory,
  });
  const model = withFactory(
    writeModel(syntax, cfg, {
      disjuncts: await namedDisjuncts(files, syntax, cfg),
      assumed: checkedAssumptions(syntax, (name) => sources[name], false),
      text: await readSources({ ...files, names: syntax.modules }),
      // In TLA+, level 1 is that of state expressions.
      definitions: [...new Set(syntax.visible)]
        .filter(({ arity, level, name }) => arity === 0 && level === 1 && !name.includes('!'))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    }),
  );
  const steppableModel = new Model(model);
  checkUsable(steppableModel);
  return {
    model,
    sources: Object.fromEntries(
      Object.entries(sources).map(([name, text]) => [
        name,
        algorithmMapOf(text)?.writtenText ?? text,
      ]),
    ),
    signature: signatureOf(steppableModel),
    watches: files.watches ?? (cfg.alias === undefined ? [] : [cfg.alias]),
    compile: async (texts) => {
      const parsed = await parseExpressions({ source: files, root: syntax.root, sources }, texts);
      return withFactory(writeExpressions(parsed.syntax, cfg, parsed.definitions));
    },
  };
}

export async function loadExplorerModel(files: ModelFiles): Promise<LoadedModel> {
  try {
    return await load(files);
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw new SpecTexts(files).withSourceLine(error);
    const message = `cannot explore ${basename(files.module)}: ${error.message}`;
    const advice = 'Override that definition in the cfg, or use bisim check, which runs TLC.';
    throw new UsageError('unsupported', message, advice, error);
  }
}

interface LoadedModules {
  readonly source: SpecSource;
  readonly root: string;
  /** The texts that the model was compiled from. The files may have changed since. */
  readonly sources: Readonly<Record<string, string>>;
}

const expressionLengthMax = 10_000;
const nameAt = (index: number): string => `BisimExpression${index}`;

const expressionError = (message: string, cause?: unknown): UsageError =>
  new UsageError('expression', message, 'Enter one TLA+ state or action expression.', cause);

/**
 * Returns the parser's error message without its positions and stack, which refer to a generated
 * module that the user never sees.
 */
function parseProblem({ diagnostic }: SpecError): string {
  return diagnostic.message
    .replace(/Residual stack trace[^]*/, '')
    .replace(/(at )?line \d+, col(umn)? \d+( to line \d+, col \d+ of module \w+)?/g, '')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Parses the user's expressions with SANY, as additional definitions of the root module. */
async function parseExpressions(
  { source, root, sources }: LoadedModules,
  texts: readonly string[],
): Promise<{ readonly syntax: SpecSyntax; readonly definitions: Map<string, Definition> }> {
  for (const text of texts) {
    if (text.trim() === '') throw expressionError('the expression is empty');
    if (text.length > expressionLengthMax)
      throw expressionError(`the expression exceeds ${expressionLengthMax} characters`);
  }
  // The position of the ELSE branch shows whether the text stayed inside the parentheses.
  const added = texts.map((text, i) => `${nameAt(i)} == IF TRUE THEN (\n${text}\n) ELSE 0`);
  const extended = { ...sources, [root]: withDefinitions(sources[root]!, added.join('\n')) };
  const spec = {
    ...source,
    modules: Object.entries(extended).map(([name, text]) => ({ name, text })),
  };
  const syntax = await loadSyntax(spec).catch((error: unknown) => {
    throw error instanceof SpecError ? expressionError(parseProblem(error), error) : error;
  });
  const definitions = texts.map((text, i): [string, Definition] => {
    const definition = syntax.named(nameAt(i));
    const last = definition?.body && syntax.operands(definition.body).at(-1);
    const lines = text.split(/\r\n?|\n/).length;
    if (!definition || !last || spanOf(last).line !== definition.span.line + lines + 1)
      throw expressionError('the text is not a single expression');
    // Level 3 is that of temporal formulas.
    if (definition.level === 3)
      throw expressionError('a temporal formula has no value in a single state');
    return [text, definition];
  });
  return { syntax, definitions: new Map(definitions) };
}
