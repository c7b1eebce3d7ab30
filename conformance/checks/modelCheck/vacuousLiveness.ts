/** Finds out whether TLC has passed the temporal properties only because no behaviour is fair. */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { vacuousLivenessGap } from '../../tla/engine/entry/searches.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../tla/spec/syntax.ts';
import type { CheckContext, ModelResult } from './checkTypes.ts';
import { isModelProblem, modelSource } from './engineSearch.ts';
import { SpecTerms } from './lint/modelTerms.ts';
import { isMachineClosed } from './machineClosure.ts';

/** `checkProperty` checks the model for one temporal formula. */
export async function findVacuousLiveness(
  context: CheckContext,
  checkProperty: (formula: string) => Promise<ModelResult>,
): Promise<Gap[]> {
  const { cfg } = context.model;
  if (cfg.specification === undefined) return [];
  const isSample = typeof context.options.mode === 'object';
  const syntax = await loadSyntax(modelSource(context));
  const { name } = syntax.visible.find(({ kind }) => kind === 'variable') ?? {};
  if (name === undefined || !mayBeVacuous(syntax, cfg, isSample)) return [];
  // Any fair behaviour violates `<>FALSE`, but TLC rejects a temporal formula without a variable.
  const { search } = await checkProperty(`<>(${name} # ${name})`);
  if (search.verdict === 'violation' || search.kind === 'doubtful') return [];
  if (search.verdict === 'ok') return [isSample ? unfairSampleGap() : vacuousLivenessGap()];
  return [gap('vacuous-liveness', 'the search for a fair behaviour has no verdict')];
}

const unfairSampleGap = (): Gap =>
  gap('vacuous-liveness', 'liveness holds vacuously: no simulated behaviour ends in a fair loop', {
    next: 'Raise the depth of the simulation, or search all states. To check safety alone, take the property out of the cfg.',
  });

/** Machine closure shows that a fair behaviour exists, but not that a sample has one. */
function mayBeVacuous(syntax: SpecSyntax, cfg: Cfg, isSample: boolean): boolean {
  try {
    const { behaviour } = new SpecTerms(syntax, cfg);
    const { temporal, fairness, constraints, stepConstraints, view } = behaviour;
    if (temporal.length === 0 || fairness.length === 0) return false;
    const dropsSteps = constraints.length > 0 || stepConstraints.length > 0 || view !== undefined;
    return isSample || dropsSteps || !isMachineClosed(behaviour);
  } catch (error) {
    if (isModelProblem(error)) return true;
    throw error;
  }
}
