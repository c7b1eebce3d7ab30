/**
 * Determines which alternatives the models in models.json already cover. An alternative is one of
 * the values that a `combinations` entry lists for a cfg setting (a dimension). An uncertain case
 * counts as not covered: that only costs a search, whereas the opposite mistake would leave a
 * combination unchecked.
 *
 * A listed model counts only if it is in the same directory and extends the module. It must also be
 * searched exhaustively, with the same properties and no further constraint. A larger value does
 * not cover a smaller one.
 */
import { readConstants } from '../../tla/engine/entry/terms.ts';
import {
  budgetOf,
  isStackOverflow,
  parseValue,
  shouldFallBackToTlc,
  textOf,
  withinBudget,
} from '../../tla/engine/entry/values.ts';
import type { Model } from '../../project/config/project.ts';
import { includesModule } from '../../tla/modules/specClosure.ts';
import { formatCfg, parseCfg, type Cfg, type CfgConstant } from '../../tla/spec/cfg.ts';
import type { SpecSource } from '../../tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../tla/spec/syntax.ts';
import { readCfgText } from '../../tla/tlc/cfgText.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { findAssignment, type Alternative, type Variation } from './alternatives.ts';
import type { Matches } from './covering.ts';

export interface ListedModel {
  readonly name: string;
  readonly cfg: Cfg;
}

const evaluationLimits = { timeoutMs: 10_000, memoryMb: 256 };

const constraintsOf = (cfg: Pick<Cfg, 'constraints' | 'actionConstraints'>): string[] => [
  ...cfg.constraints,
  ...cfg.actionConstraints,
];

type Checks = Pick<Cfg, 'invariants' | 'properties'>;

const checksAll = (cfg: Checks, required: Checks): boolean =>
  [...required.invariants, ...required.properties].every(
    (name) => cfg.invariants.includes(name) || cfg.properties.includes(name),
  );

/**
 * Returns the models that search all states of the module and check everything that the entry's cfg
 * (`base`) checks. A model with a constraint that the entry does not name is excluded, because the
 * constraint may hide the relevant behaviours.
 */
export function comparableModels(
  models: readonly Model[],
  module: string,
  { base, dimensions }: Variation,
): ListedModel[] {
  const allowedConstraints = [
    base,
    ...dimensions.flatMap(({ alternatives }) => alternatives),
  ].flatMap(constraintsOf);
  return models
    .filter(({ row }) => row.mode === 'check' || row.mode === 'liveness')
    .filter(({ row, closure }) => row.expect.verdict === 'ok' && includesModule(closure, module))
    .map(({ name, cfg }) => ({ name, cfg: parseCfg(readCfgText(cfg), cfg) }))
    .filter(({ cfg }) =>
      (['specification', 'init', 'next'] as const).every((key) => cfg[key] === base[key]),
    )
    .filter(({ cfg }) => cfg.checkDeadlock !== false || base.checkDeadlock === false)
    .filter(({ cfg }) => checksAll(cfg, base))
    .filter(({ cfg }) => constraintsOf(cfg).every((name) => allowedConstraints.includes(name)));
}

const isUnevaluable = (error: unknown): boolean =>
  shouldFallBackToTlc(error) || isStackOverflow(error) || error instanceof ValueError;

/**
 * Evaluates constant definitions under a cfg, as text. The result is empty if any of them cannot be
 * evaluated.
 */
async function evaluateDefinitions(
  cfg: Cfg,
  names: readonly string[],
  { source, syntax }: { readonly source: SpecSource; readonly syntax: SpecSyntax },
): Promise<ReadonlyMap<string, string>> {
  const constantNames = names.filter((name) => {
    const definition = syntax.named(name);
    return definition?.arity === 0 && definition.level === 0;
  });
  try {
    const evaluateConstants = await readConstants(
      { ...source, cfgText: formatCfg(cfg) },
      syntax,
      constantNames,
    );
    return withinBudget(
      budgetOf(evaluationLimits),
      () => new Map([...evaluateConstants()].map(([name, value]) => [name, textOf(value)])),
    );
  } catch (error) {
    if (isUnevaluable(error)) return new Map();
    throw error;
  }
}

/**
 * Returns the alternatives that a cfg matches. Settings are compared by value, so that `Crashable
 * <- Nobody` matches `Crashable = {}`.
 */
export async function matchAlternatives(
  cfg: Cfg,
  { dimensions }: Variation,
  spec: { readonly source: SpecSource; readonly syntax: SpecSyntax },
): Promise<Matches> {
  const substitutes = dimensions
    .flatMap(({ alternatives }) => alternatives.flatMap(({ constants }) => [...constants]))
    .flatMap(([name, constant]) => [constant, findAssignment(cfg, name)])
    .flatMap((constant) => (constant?.kind === '<-' ? [constant.value] : []));
  const values = await evaluateDefinitions(cfg, [...new Set(substitutes)], spec);
  const valueOf = (constant: CfgConstant | undefined): string | undefined => {
    if (constant === undefined) return undefined;
    const { kind, value } = constant;
    try {
      return kind === '<-' ? (values.get(value) ?? `<- ${value}`) : textOf(parseValue(value));
    } catch (error) {
      if (isUnevaluable(error)) return value;
      throw error;
    }
  };
  const hasConstants = ({ constants }: Alternative): boolean =>
    [...constants].every(([name, each]) => valueOf(each) === valueOf(findAssignment(cfg, name)));
  return dimensions.map(({ alternatives }) => {
    const hasConstraints = (alternative: Alternative): boolean =>
      alternatives
        .flatMap(constraintsOf)
        .every(
          (name) => constraintsOf(cfg).includes(name) === constraintsOf(alternative).includes(name),
        );
    return alternatives.flatMap((each, index) =>
      hasConstants(each) && hasConstraints(each) && checksAll(cfg, each) ? [index] : [],
    );
  });
}
