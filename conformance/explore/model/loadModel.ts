// Reads and compiles a model for the explorer. This needs Node and Java; running the result needs neither.

import { basename, dirname } from 'node:path';
import { runInThisContext } from 'node:vm';
import { checkCfg } from '../../engine/host/checkCfg.ts';
import { assumedIn, orderRules } from '../../engine/readProgram.ts';
import { UnsupportedError } from '../../engine/refused.ts';
import { textOf } from '../../engine/tlaValues.ts';
import { UsageError } from '../../sources/usageError.ts';
import { readNext } from '../../spec/actions.ts';
import { behaviourSpec, standIn } from '../../spec/behaviourSpec.ts';
import { parseCfg, type Cfg } from '../../spec/cfg.ts';
import { declarationsOf, namesOf } from '../../spec/declarations.ts';
import { loadSyntax, type SpecSource } from '../../spec/loadSpec.ts';
import { nextLeaves } from '../../spec/nextLeaves.ts';
import { firstOf, readSources } from '../../spec/sourceText.ts';
import { SpecError } from '../../spec/specError.ts';
import { placeOf, type SpecSyntax } from '../../spec/syntax.ts';
import { isTerminating } from '../../spec/terminating.ts';
import { readCfgText } from '../../tlc/cfgText.ts';
import type { ModelSignature } from './codeSide.ts';
import { Model, type Compiled, type Factory, type ModelData, type UnitData } from './model.ts';
import { limited, outcomeOf } from './limits.ts';
import { parseExpressions } from './parseExpressions.ts';
import { writeExpressions, writeModel, type NamedDisjunct, type Source } from './writeModel.ts';

export interface ModelFiles extends SpecSource {
  readonly cfg: string;
  /** Replaces the content of `cfg`. */
  readonly cfgText?: string | undefined;
  /** The binding's action names. */
  readonly bound?: readonly string[] | undefined;
  readonly watches?: readonly string[] | undefined;
}

export type CompiledSource<Data extends UnitData = UnitData> = Compiled<Data> & Source<Data>;

export interface LoadedModel {
  readonly model: CompiledSource<ModelData>;
  readonly signature: ModelSignature;
  /** Module texts by name, without the standard modules. */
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
    const text = generated?.text ?? (await firstOf(folders, name));
    if (text !== undefined) sources.push([name, text]);
  }
  return Object.fromEntries(sources);
}

/** Uses the same names and parameters as replay. */
async function namedDisjuncts(
  files: ModelFiles,
  syntax: SpecSyntax,
  cfg: Cfg,
): Promise<NamedDisjunct[] | undefined> {
  const text = await readSources({ ...files, names: syntax.modules });
  const names = { ...namesOf(cfg, files.bound), text };
  try {
    const next = standIn(syntax, behaviourSpec(syntax, text, cfg).next, cfg);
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
    if (outcomeOf(() => model.holds(assumption, undefined, [])).value !== false) continue;
    const next = 'Correct the constants in the cfg.';
    throw new SpecError('evaluation', 'this ASSUME is false', next, placeOf(assumption.span));
  }
  try {
    limited(() => model.eachState(undefined, () => false));
  } catch (error) {
    if (error instanceof UnsupportedError) throw error;
  }
}

function signatureOf(model: Model): ModelSignature {
  const { variables, parameterNames } = model.data;
  const constants = model.data.constants.flatMap((constant) => {
    const { value } = outcomeOf(() => textOf(model.value(constant, undefined, [])));
    return value === undefined ? [] : [[constant.name, value] as const];
  });
  return { variables, parameterNames, constants: Object.fromEntries(constants) };
}

async function load(files: ModelFiles): Promise<LoadedModel> {
  const cfgText = files.cfgText ?? readCfgText(files.cfg);
  const cfg = parseCfg(cfgText, basename(files.cfg));
  const syntax = await loadSyntax(files);
  const declarations = declarationsOf(syntax);
  if (declarations.variables.length === 0)
    throw new SpecError(
      'no-actions',
      `${syntax.root} has no variables, so it has no states to explore`,
      'Use bisim check to evaluate its assumptions.',
    );
  checkCfg(cfg, syntax);
  const sources = await moduleSources(files, syntax);
  const order = await orderRules({ ...files, cfgText });
  const linked = <Data extends UnitData>(source: Source<Data>): CompiledSource<Data> => ({
    ...source,
    order,
    factory: runInThisContext(source.code) as Factory,
  });
  const model = linked(
    writeModel(syntax, cfg, {
      disjuncts: await namedDisjuncts(files, syntax, cfg),
      assumed: assumedIn(syntax, (name) => sources[name], false),
      definitions: [...new Set(syntax.visible)]
        .filter(({ arity, level, name }) => arity === 0 && level === 1 && !name.includes('!'))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    }),
  );
  const running = new Model(model);
  checkUsable(running);
  return {
    model,
    sources,
    signature: signatureOf(running),
    watches: files.watches ?? (cfg.alias === undefined ? [] : [cfg.alias]),
    compile: async (texts) => {
      const parsed = await parseExpressions({ source: files, root: syntax.root, sources }, texts);
      return linked(writeExpressions(parsed.syntax, cfg, parsed.definitions));
    },
  };
}

export async function loadExplorerModel(files: ModelFiles): Promise<LoadedModel> {
  try {
    return await load(files);
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw error;
    const message = `cannot explore ${basename(files.module)}: ${error.message}`;
    const next = 'Override that definition in the cfg, or use bisim check, which runs TLC.';
    throw new UsageError('unsupported', message, next, error);
  }
}
