/**
 * What accepted traces establish about the spec. Its properties and actions are claims, and whatever
 * the recordings leave for the spec to choose is a gap.
 */
import { gapsOfLints } from '../modelCheck/lint/formulaLints.ts';
import type { Lint } from '../modelCheck/checkTypes.ts';
import { staticLints } from '../modelCheck/lint/staticLints.ts';
import { boundsOf } from '../modelCheck/modelFindings.ts';
import { citation, type Values } from '../../project/recording/recording.ts';
import { gap, type Claim, type Findings, type Gap } from '../../base/verdict/findings.ts';
import { cfgWithConstants } from './loadModel.ts';
import type { CoverageCounter } from './traceCoverage.ts';
import type { TracePlan } from './tracePlan.ts';
import type { ValidateOptions, ValidationTarget } from './validateTraces.ts';

interface SpecFindingsInput {
  readonly target: ValidationTarget;
  readonly plan: TracePlan;
  readonly counter: CoverageCounter;
  readonly options: ValidateOptions;
  /** The constants that each run's header gives. */
  readonly constants: readonly Values[];
}

/** The constants under which the runs were checked, if they are the same for all. */
export function commonBounds({ plan, constants }: SpecFindingsInput): string | undefined {
  const cfg = { ...plan.model.cfg, constraints: [], actionConstraints: [] };
  const [first, ...others] = constants.map((each) => boundsOf(cfgWithConstants(cfg, each)));
  return first && others.every((each) => each === first) ? first : undefined;
}

export function specFindings(input: SpecFindingsInput): Findings {
  const subject = input.target.files.name;
  const parts: Part[] = [textFindings(input), propertyFindings(input), actionFindings(input)];
  return {
    claims: parts.flatMap(({ claims }) =>
      claims.map((each): Claim => ({ ...each, subject, scope: 'sampled' })),
    ),
    gaps: [...parts.flatMap(({ gaps }) => gaps), ...valueGaps(input)].map((each) => ({
      ...each,
      subject,
    })),
  };
}

interface Part {
  readonly claims: readonly Pick<Claim, 'kind' | 'name' | 'evidence'>[];
  readonly gaps: readonly Gap[];
}

/** An omitted action or an assumed property can only make the spec reject more traces. */
const isHarmless = ({ gap: id, cause }: Lint): boolean =>
  id === 'omitted-action' || cause === 'assumed';

function textFindings({ target, plan: { model } }: SpecFindingsInput): Part {
  const isChecked = (name: string): boolean => model.required.some((each) => each.name === name);
  const cfg = {
    ...model.cfg,
    invariants: model.cfg.invariants.filter(isChecked),
    properties: model.cfg.properties.filter(isChecked),
  };
  const lints = staticLints({ source: target.files, syntax: model.syntax, cfg });
  const gaps = gapsOfLints(lints.filter((each) => !isHarmless(each)));
  return {
    claims: [],
    gaps: [...model.sourceGaps, ...gaps],
  };
}

function propertyFindings({ target, plan, counter, options }: SpecFindingsInput): Part {
  const { required, unsupported, cfg } = plan.model;
  const unchecked = new Set(unsupported.map(({ name }) => name));
  const checked = new Set(required.map(({ name }) => name).filter((name) => !unchecked.has(name)));
  const skip = options.skipProperties ?? target.binding?.skipProperties ?? false;
  const all = [...cfg.invariants, ...cfg.properties];
  const skipped = typeof skip === 'boolean' ? (skip ? all : []) : skip;
  const flag = skip === true ? '--no-properties' : '--skip-property';
  const accepted =
    options.skipProperties === undefined ? 'skipped by the binding' : `requested with ${flag}`;
  const liveness = cfg.properties.filter(
    (name) => !checked.has(name) && !unchecked.has(name) && !skipped.includes(name),
  );
  return {
    claims: [...checked].map((name) => ({ kind: 'property', name, evidence: counter.events })),
    gaps: [
      ...[...unchecked].map((name) =>
        gap('unchecked-property', `the temporal property ${name} is not checked`, {
          name,
          next: `Write it as a conjunction of []P and [][A]_v. To leave it to bisim check, pass --skip-property ${name}.`,
        }),
      ),
      ...liveness.map((name) =>
        gap('unchecked-property', `the liveness property ${name} is not checked`, {
          name,
          accepted: 'no finite run can violate it',
        }),
      ),
      ...skipped.map((name) => gap('skipped-property', `${name} is skipped`, { name, accepted })),
    ],
  };
}

function actionFindings({ target: { binding }, plan, counter }: SpecFindingsInput): Part {
  const { silent } = plan.rules;
  const { actions } = counter.coverage();
  const ignored = ignoredActionsOf(binding);
  // An event without a name may have been a step of any action.
  const claimed = actions.filter(
    ({ action, matched }) =>
      matched > 0 || (counter.unnamedEvents === 0 && !silent.includes(action)),
  );
  const isAllSilent = actions.every(({ action }) => silent.includes(action));
  const silentGaps = silent.map((name) => {
    const isRecorded = actions.some(({ action, matched }) => action === name && matched > 0);
    if (isRecorded || isAllSilent) {
      const reason = isRecorded ? 'although events name it' : 'like every other action';
      return gap('silent-action', `${name} may occur unrecorded, ${reason}`, { name });
    }
    const accepted = binding ? 'silent in the binding' : 'requested with --silent';
    return gap('silent-action', `${name} may occur unrecorded`, { name, accepted });
  });
  const unmatchedGaps = claimed
    .filter(({ matched }) => matched === 0)
    .map(({ action: name }) =>
      gap('unchecked-action', `no event is a step of ${name}`, {
        name,
        next: 'Record a run in which the program takes that action, and pass its file too. If the cfg’s constants rule the action out, change them first.',
        ...(ignored.includes(name) && { accepted: 'ignored by the binding' }),
      }),
    );
  return {
    claims: claimed.map(({ action, matched }) => ({
      kind: 'action',
      name: action,
      evidence: matched,
    })),
    gaps: [...unmatchedGaps, ...silentGaps],
  };
}

export function ignoredActionsOf(binding: ValidationTarget['binding']): readonly string[] {
  return (binding && 'ignored' in binding && binding.ignored) || [];
}

function valueGaps({ target: { binding }, plan, counter }: SpecFindingsInput): Gap[] {
  const { variables } = counter.coverage();
  const unrecorded = variables.filter(({ whole, partly }) => whole + partly === 0);
  // A recording chooses its variables, as a binding does, unless it has no values at all.
  const hasValues =
    unrecorded.length < variables.length ||
    plan.spec.actions.some(({ params }) => params.length > 0);
  const omitted = hasValues && binding === undefined ? plan.hidden : [];
  const gaps = unrecorded.map(({ variable: name }) =>
    gap('unrecorded-value', `no event gives the value of ${name}`, {
      name,
      next: `Add its new value to each event that changes it, as in "changed": {"${name}": 1}.`,
      ...(omitted.includes(name) && { accepted: 'no recording names it, so it is inferred' }),
      ...(binding?.hidden?.includes(name) && { accepted: 'hidden by the binding' }),
    }),
  );
  for (const name of counter.variablesKnownByElements()) {
    const text = `events give only some elements of ${name}, so a lost or extra one may go unnoticed`;
    const next = 'In some events, record its whole value, or its size as in {"#size": 3}.';
    gaps.push(gap('unrecorded-value', text, { name, next }));
  }
  for (const [name, params] of counter.unrecordedArguments()) {
    const text = `no event of ${name} gives ${params.join(', ')}`;
    const next = `Add the argument to each event of that action, as in "args": {"${params[0]}": 1}.`;
    gaps.push(gap('unrecorded-value', text, { name, next }));
  }
  for (const { action: name, part, count, first } of counter.omissions()) {
    const { file, line } = first;
    const text = `an event of ${name} lacks ${part}, which others give, first at ${citation(first)}`;
    const next = 'Record it in every event. If nothing changed, write "changed": {}.';
    gaps.push(gap('unrecorded-value', text, { name, next, count, location: { file, line } }));
  }
  const { unconstrainedEvents: count, firstUnconstrained: first } = counter;
  if (first !== undefined) {
    const text = `an event matches any step, first at ${citation(first)}`;
    gaps.push(gap('unrecorded-value', text, { count }));
  }
  if (counter.isConstant) {
    const text = 'no event names an action or changes a recorded value';
    const next = `Record the program's current values after each step, or give each event an "action".`;
    gaps.push(gap('nothing-checked', text, { next }));
  }
  return gaps;
}
