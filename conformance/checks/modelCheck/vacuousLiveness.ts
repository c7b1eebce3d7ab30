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
import { skippedTemporalGaps, type PartialSearch } from './skippedTemporal.ts';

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
  const { properties, isSatisfiable } = fairnessOf(syntax, cfg);
  if (name === undefined || properties.length === 0 || (isSatisfiable && !isSample)) return [];
  // Any fair behaviour violates `<>FALSE`, but TLC rejects a temporal formula without a variable.
  const { search } = await checkProperty(`<>(${name} # ${name})`);
  const skipped = isSample
    ? properties.flatMap((property) => skippedTemporalGaps(property, { syntax, cfg }, simulation))
    : [];
  // One fair loop does not excuse a safety property, which may be false in a behaviour without one.
  if (search.verdict === 'violation' || search.kind === 'doubtful')
    return skipped.filter(({ id }) => id !== 'unchecked-liveness');
  if (search.verdict !== 'ok')
    return [gap('vacuous-liveness', 'the search for a fair behaviour has no verdict')];
  if (!isSample) return [vacuousLivenessGap()];
  const text = 'no simulated behaviour ends in a fair loop';
  const next =
    'Raise the depth of the simulation, or search all states. To check safety alone, take the property out of the cfg.';
  if (!isSatisfiable)
    return [gap('vacuous-liveness', `liveness holds vacuously: ${text}`, { next })];
  // If fair behaviours exist, a sample without one is an honest bound on liveness.
  return skipped.map((each) =>
    each.id === 'unchecked-liveness'
      ? { ...each, text: `${each.name} was not checked: ${text}`, next }
      : each,
  );
}

const simulation: PartialSearch = {
  title: 'a simulation',
  next: 'Check it with a full search, and give the simulation a cfg without it.',
  skipsScoped: true,
};

interface Fairness {
  /** The temporal properties that depend on it. */
  readonly properties: readonly string[];
  /** Whether its form shows that a fair behaviour exists. */
  readonly isSatisfiable: boolean;
}

function fairnessOf(syntax: SpecSyntax, cfg: Cfg): Fairness {
  try {
    const { behaviour } = new SpecTerms(syntax, cfg);
    const { temporal, fairness, constraints, stepConstraints, view } = behaviour;
    const properties = fairness.length === 0 ? [] : [...new Set(temporal.map(({ name }) => name))];
    const dropsSteps = constraints.length > 0 || stepConstraints.length > 0 || view !== undefined;
    return { properties, isSatisfiable: !dropsSteps && isMachineClosed(behaviour) };
  } catch (error) {
    if (isModelProblem(error)) return { properties: cfg.properties, isSatisfiable: false };
    throw error;
  }
}
