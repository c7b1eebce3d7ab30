// Turns a solver's model into a counterexample for the report.

import { EvaluationError } from '../../engine/refused.ts';
import { orderRules } from '../../engine/readProgram.ts';
import { formatState } from '../../engine/tlaValues.ts';
import { budgetOf, within } from '../../engine/value/budget.ts';
import type { OrderRules } from '../../engine/value/tlcOrder.ts';
import { equal } from '../../engine/value/value.ts';
import type { ProofCounterexample } from '../../report/schemas/proofCounterexample.ts';
import type { Model, Obligation, Query, State, TranslationInput } from '../../smt/translation.ts';
import { formatCfg, type Cfg, type CfgConstant } from '../../spec/cfg.ts';
import type { SpecSource } from '../../spec/sany.ts';
import { readSources, type TextAt } from '../../spec/sourceText.ts';
import { placeOf, type Span } from '../../spec/syntax.ts';
import type { StepText } from '../../value/stepText.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import { ValueError } from '../../value/valueError.ts';
import { attempt, Evaluator, isEngineError, type Row } from './evaluator.ts';
import { reachableStates } from './reachable.ts';
import { Reproduction, Unconfirmed, type Failure, type Outline } from './reproduce.ts';

export interface CounterexampleInput {
  readonly source: SpecSource;
  /** What `translation` was made from. */
  readonly input: Pick<TranslationInput, 'syntax' | 'cfg' | 'open'>;
  readonly translation: Outline;
  readonly obligation: Obligation;
  readonly query: Pick<Query, 'undefinedAt'>;
  readonly model: Model;
}

type Findings = Omit<ProofCounterexample, 'constants' | 'overrides'>;
type Culprit = NonNullable<ProofCounterexample['culprit']>;

const reachableMax = 5_000;
const culpritMax = 200;

const limited = <T>(timeoutMs: number, work: () => T): T =>
  within(budgetOf({ timeoutMs, memoryMb: 512 }), work);

function valueText(value: TlaValue): string {
  const table = new ValueTable();
  return table.format(table.intern(value));
}

export function constantText({ kind, value }: CfgConstant): string {
  const table = new ValueTable();
  return kind === '=' ? table.format(table.parse(value)) : value;
}

const stateText = (state: State): Record<string, string> =>
  Object.fromEntries(Object.entries(state).map(([name, value]) => [name, valueText(value)]));

const expectsUndefined = ({ obligation, query }: CounterexampleInput): boolean =>
  obligation.kind === 'definedness' || query.undefinedAt !== undefined;

function titleOf(o: CounterexampleInput): string {
  const { kind, action, goal } = o.obligation;
  if (expectsUndefined(o)) return `${goal ?? action ?? 'An assumption'} is not always defined`;
  if (action === undefined) return `The invariant does not imply ${goal}`;
  if (action === o.translation.init.name) return `${action} does not establish ${goal}`;
  return `${action} does not ${kind === 'consecution' ? 'preserve' : 'satisfy'} ${goal}`;
}

function culpritAt(span: Span, textAt: TextAt): Culprit {
  const line = textAt(span)
    .replaceAll(/("(?:\\.|[^"\\])*")|\\\*.*/g, '$1')
    .replaceAll(/\s*\n\s*/g, ' ')
    .trim();
  const text = line.length > culpritMax ? `${line.slice(0, culpritMax)}…` : line;
  return { text, location: placeOf(span), bindings: [] };
}

function reasonOf(error: unknown): string {
  if (error instanceof EvaluationError) return `it cannot evaluate ${error.message}`;
  if (error instanceof ValueError)
    return `its integers have 32 bits, and it cannot represent the model (${error.message})`;
  if (error instanceof Unconfirmed || isEngineError(error)) return error.message;
  throw error;
}

function unconfirmed(o: CounterexampleInput, reason: string, textAt: TextAt): Findings {
  const { before, after, args = [] } = o.model;
  const steps: StepText[] = before ? [{ args: [], state: stateText(before) }] : [];
  if (after !== undefined)
    steps.push({
      ...(before && { action: o.obligation.action ?? 'Next' }),
      args: args.map((value) => ({ name: '', value: valueText(value) })),
      state: stateText(after),
    });
  const at = o.query.undefinedAt;
  return {
    title: titleOf(o),
    confirmed: false,
    unconfirmedReason: reason,
    reachability: 'unknown',
    steps,
    ...(at && { culprit: { ...culpritAt(at.span, textAt), undefinedReason: at.reason } }),
  };
}

interface Path {
  readonly states: readonly Row[];
  readonly reachability: ProofCounterexample['reachability'];
  /** The path violates the same goal, but not by the solver's step. */
  readonly isOther?: boolean;
}

/** Prefers a behaviour from an initial state: it shows that looking for lemmas is futile. */
function pathTo(reproduction: Reproduction, { states, undefinedReason }: Failure): Path {
  const { evaluator, goal, isInitial, isStepGoal } = reproduction;
  const [first, ...rest] = states;
  if (first === undefined || isInitial) return { states, reachability: 'reachable' };
  const isFirst = (state: Row): boolean => state.every((each, i) => equal(each, first[i]!));
  const hasPredicate = goal !== undefined && !isStepGoal && undefinedReason === undefined;
  const holds = hasPredicate ? attempt(() => evaluator.compile(goal)) : undefined;
  const { path, isComplete } = reachableStates(
    evaluator,
    reachableMax,
    (state) => isFirst(state) || attempt(() => holds?.(state)) === false,
  );
  if (path === undefined) return { states, reachability: isComplete ? 'unreachable' : 'unknown' };
  const isOther = !isFirst(path.at(-1)!);
  return { states: isOther ? path : [...path, ...rest], reachability: 'reachable', isOther };
}

function confirmed(o: CounterexampleInput, cfg: Cfg, rules: OrderRules, textAt: TextAt): Findings {
  const { input, obligation, model } = o;
  const evaluator = new Evaluator(input.syntax, cfg, rules, model.constants);
  const isConstant = (name: string): boolean => input.syntax.named(name)?.kind === 'constant';
  if (model.constants === undefined && input.open.some(isConstant))
    throw new Unconfirmed("the solver's constants have no finite representation");
  const reproduction = new Reproduction(evaluator, o.translation, obligation, model);
  const failure = limited(5_000, () => reproduction.run(expectsUndefined(o)));
  const { states, reachability, isOther } = limited(1_000, () => pathTo(reproduction, failure));
  const stepAt = (row: Row, i: number): StepText => {
    const state = formatState(evaluator.variables, row);
    if (i === 0) return { args: [], state };
    const isFailing = i === states.length - 1 && failure.states.length === 2 && isOther !== true;
    const witnesses = reproduction.witnesses([states[i - 1]!, row]);
    const term = isFailing ? reproduction.action! : evaluator.next;
    const witness = attempt(() => witnesses.find(term, true));
    const action = isFailing ? obligation.action! : 'Next';
    return { ...(witness?.call ?? { action, args: witness?.bindings ?? [] }), state };
  };
  const culprit = (): Culprit => {
    const { undefinedReason } = failure;
    const { span } = o.query.undefinedAt ?? obligation;
    if (undefinedReason !== undefined) return { ...culpritAt(span, textAt), undefinedReason };
    const witnesses = reproduction.witnesses(reproduction.goalStates(states));
    const witness = attempt(() => witnesses.find(reproduction.goal!, false));
    return { ...culpritAt(witness?.term.span ?? span, textAt), bindings: witness?.bindings ?? [] };
  };
  return limited(5_000, () => ({
    title: isOther === true ? `${obligation.goal} does not hold` : titleOf(o),
    confirmed: true,
    reachability,
    culprit: culprit(),
    steps: states.map(stepAt),
  }));
}

/** If the engine cannot reproduce the failure, the result has the solver's states and the reason. */
export async function confirmCounterexample(o: CounterexampleInput): Promise<ProofCounterexample> {
  const { syntax, cfg, open } = o.input;
  const rules = await orderRules({ ...o.source, cfgText: formatCfg(cfg) });
  const textAt = await readSources({ ...o.source, names: syntax.modules });
  const fixed = cfg.constants.filter(({ name }) => !open.includes(name));
  const entries = (kind: '=' | '<-'): Record<string, string> =>
    Object.fromEntries(
      fixed.flatMap((each) => (each.kind === kind ? [[each.name, constantText(each)]] : [])),
    );
  const instance = {
    constants: { ...entries('='), ...stateText(o.model.constants ?? {}) },
    overrides: entries('<-'),
  };
  try {
    return { ...confirmed(o, { ...cfg, constants: fixed }, rules, textAt), ...instance };
  } catch (error) {
    return { ...unconfirmed(o, reasonOf(error), textAt), ...instance };
  }
}
