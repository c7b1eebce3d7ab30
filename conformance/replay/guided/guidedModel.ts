/** Reads what guided walks need to know about a model, as plain data that a worker thread can receive. */
import { constantValues } from '../../engine/constantValues.ts';
import type { Allowance } from '../../engine/value/budget.ts';
import { type GraphSettings, type ModelFacts, tlcIfAny } from '../../check/modelGraph.ts';
import { ModelUndecided } from '../../model/modelUndecided.ts';
import type { SpecFiles } from '../../model/specFiles.ts';
import { behaviourText } from '../../report/behaviourText.ts';
import { shownBehaviour } from '../../report/shownBehaviour.ts';
import { Cache } from '../../sources/cache.ts';
import { UsageError } from '../../sources/usageError.ts';
import { type PreparedModel, prepareModel } from '../../spec/graphOf.ts';
import type { SpecSource } from '../../spec/loadSpec.ts';
import { readCfgText } from '../../tlc/cfgText.ts';
import { EnvironmentError } from '../../tlc/environmentError.ts';

export interface GuidedModel {
  readonly source: SpecSource;
  readonly cfgText: string;
  /** The binding's action names. */
  readonly bound: readonly string[] | undefined;
  readonly prepared: PreparedModel;
  readonly facts: ModelFacts;
  /** Limits the evaluation of one state. */
  readonly allowance: Allowance;
}

export async function guidedModel(
  { module, cfg, libraryPaths, bound }: Omit<SpecFiles, 'name' | 'root'>,
  { jar, cache, signal, timeoutMs, memoryMb, onWarning }: Omit<GraphSettings, 'seed'>,
): Promise<GuidedModel> {
  const tlc = await tlcIfAny(jar, signal);
  if (tlc === undefined) {
    const what = 'guided walks need Java to parse the spec, but Java was not found';
    throw new EnvironmentError('no-java', what, 'Install Java 11 or newer (see bisim doctor).');
  }
  const source = { module, libraryPaths, jar: { jar: tlc.jar } };
  const results = new Cache({ folder: cache, warn: onWarning });
  const { model: prepared, tlc: failed } = await prepareModel(
    { ...source, cfg, bound, signal, cache: results, constantsBy: constantValues },
    'simulate',
  );
  if (prepared === undefined) {
    if (signal.aborted) throw new ModelUndecided('interrupted');
    const what = behaviourText(shownBehaviour(failed!));
    throw new UsageError('model-fails', `TLC rejects the model: ${what}`, 'Run bisim check first.');
  }
  const { spec, arguments: run } = prepared;
  const facts = {
    constants: run.constants,
    parameterNames: Object.fromEntries(spec.actions.map(({ name, params }) => [name, params])),
    // Walks track the model's bounds themselves. In the graphs that they build, a node without
    // edges has not been entered yet, and need not lie on a bound.
    boundedLeaves: false,
    warnings: run.warnings ?? [],
  };
  const allowance = { timeoutMs, memoryMb };
  return { source, cfgText: readCfgText(cfg), bound, prepared, facts, allowance };
}
