// Recovers the action and arguments of each step of a counterexample from its pair of states. One
// short TLC run evaluates which disjuncts of Next are true of each pair.
//
// Invariants: a step is labelled only with an action and arguments that allow it. If TLC cannot
// answer for a step, the step is left unchanged.

import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { ValueTable } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';
import { called, definitionsOf, type Disjunct } from './actions.ts';
import { printed, records } from './arguments.ts';
import type { SpecBehaviour } from './declarations.ts';
import { modelValuesOf } from './instances.ts';
import { askTlc, ownBehaviours, type AskOptions } from './tlcQuery.ts';

/** The TLA+ variable that holds the index of the state pair being evaluated. */
export const position = 'bisimAt';
/** In a longer counterexample, only the last steps are labelled. */
const stepsMax = 1_000;

/**
 * Returns the result with arguments added to each step of its trace for which they can be
 * recovered.
 */
export async function nameSteps(
  tlc: TlcResult,
  spec: SpecBehaviour,
  o: AskOptions,
): Promise<TlcResult> {
  const { trace = [], lasso, back } = tlc;
  const target = typeof lasso === 'number' ? trace[lasso - 1] : undefined;
  if (target === undefined || back === undefined) {
    return { ...tlc, trace: await namedSteps(trace, spec, o) };
  }
  // The step that closes the lasso is labelled like any other step.
  const whole = await namedSteps([...trace, { ...back, state: target.state }], spec, o);
  const { state: _state, location: _location, ...last } = whole.at(-1)!;
  return { ...tlc, trace: whole.slice(0, -1), back: last };
}

export async function namedSteps(
  trace: readonly TlcTraceStep[],
  spec: SpecBehaviour,
  o: AskOptions,
): Promise<readonly TlcTraceStep[]> {
  if (trace.length < 2 || trace.some(({ args }) => args !== undefined)) return trace;
  const from = Math.max(0, trace.length - stepsMax);
  const asked = trace.slice(from);
  const { variables, operators } = spec.declarations;
  const rows = readStates(asked, variables);
  const isTaken = [...variables, ...operators.map(({ name }) => name)].includes(position);
  if (rows === undefined || isTaken) return trace;
  const reached = asked.slice(1).map(({ action }) => action);
  const answer = await askAboutStates(rows, initAndNext(spec, reached), spec, o);
  const found = readAnswers(answer.prints, spec.disjuncts);
  return trace.map((step, index) => {
    const candidates = found.get(index - from) ?? [];
    return withArguments(step, candidates);
  });
}

interface Named {
  readonly action: string;
  readonly args: readonly string[];
}

/**
 * Prefers the candidate whose action matches TLC's label for the step, and otherwise takes the
 * first.
 */
function withArguments(step: TlcTraceStep, candidates: readonly Named[]): TlcTraceStep {
  const own = candidates.filter(({ action }) => action === step.action);
  const [first] = own.length > 0 ? own : candidates;
  return first === undefined ? step : { ...step, action: first.action, args: first.args };
}

/**
 * Runs a TLC query over the given states. `definitions` may use `BisimStates`, the variable
 * `position` and the disjuncts of Next.
 */
export function askAboutStates(
  { states, models }: Rows,
  definitions: readonly string[],
  { disjuncts }: SpecBehaviour,
  o: AskOptions,
): Promise<TlcResult> {
  const shared = [
    `VARIABLE ${position}`,
    ...states.map((state, k) => `BisimState${k + 1} == <<${state.join(', ')}>>`),
    `BisimStates == <<${states.map((_, k) => `BisimState${k + 1}`).join(', ')}>>`,
    ...definitionsOf(disjuncts),
  ];
  return askTlc({ definitions: [...shared, ...definitions], models }, ownBehaviours, o);
}

/**
 * The second argument has TLC's label for each step. If some disjuncts have that label, only they
 * are evaluated, because comparing the effect of another disjunct with the actual step may be a
 * type error.
 */
function initAndNext(
  { declarations, disjuncts }: SpecBehaviour,
  reached: readonly (string | undefined)[],
): string[] {
  const { variables } = declarations;
  const labels = new Set(disjuncts.map(labelOf));
  const set = (prime: string, at: string): string[] =>
    variables.map((name, i) => `${name}${prime} = BisimStates[${at}][${i + 1}]`);
  // Successor indexes are listed instead of computed, because a spec need not extend Naturals.
  const after = reached.map((_, k) => k + 2).join(', ');
  return [
    `BisimAfter == <<${after}>>`,
    `BisimInit == ${[`${position} = 1`, ...set('', '1')].join('\n  /\\ ')}`,
    ...disjuncts.map((disjunct, index) => {
      const asked = reached.flatMap((action, k) =>
        action === undefined || !labels.has(action) || action === labelOf(disjunct) ? [k + 1] : [],
      );
      return `BisimTell${index} == ${position} \\in {${asked.join(', ')}} =>\n${tell(disjunct, index)}`;
    }),
    'BisimNext ==',
    `  /\\ ${position} \\in DOMAIN BisimAfter`,
    `  /\\ ${position}' = BisimAfter[${position}]`,
    ...set("'", `BisimAfter[${position}]`).map((line) => `  /\\ ${line}`),
    // All variables are assigned above, so TLC only evaluates the following conjuncts.
    ...disjuncts.map((_, index) => `  /\\ BisimTell${index}`),
  ];
}

const labelOf = ({ action, label = action }: Disjunct): string => label;

/**
 * A formula that prints every combination of arguments with which the disjunct is true of the state
 * pair. The formula itself is always true.
 */
export function tell(disjunct: Disjunct, index: number): string {
  const { binders, args } = disjunct;
  const quantifiers = binders.map(({ text }) => `\\A ${text} :\n`).join('');
  const prints = [`PrintT("@bisim ${index}")`, ...[position, ...args].map(printed)];
  return `${quantifiers} IF ${called(disjunct, args)}\n THEN ${prints.join('\n  /\\ ')}\n ELSE TRUE`;
}

export const stateFormula = (
  variables: readonly string[],
  values: readonly string[],
  prime = '',
): string => `(${variables.map((name, i) => `${name}${prime} = ${values[i]}`).join(' /\\ ')})`;

interface Rows {
  readonly states: readonly (readonly string[])[];
  readonly models: ReadonlySet<string>;
}

/**
 * Formats each variable of each state as one line of TLA+ text, and collects the model values.
 * Returns undefined if a value cannot be parsed.
 */
export function readStates(
  trace: readonly TlcTraceStep[],
  variables: readonly string[],
): Rows | undefined {
  const table = new ValueTable();
  const models = new Set<string>();
  try {
    const states = trace.map(({ state }) =>
      variables.map((name) => {
        const id = table.parse(state[name] ?? '');
        modelValuesOf(table.value(id), models);
        return table.format(id);
      }),
    );
    return { states, models };
  } catch (error) {
    if (error instanceof ValueError) return undefined;
    throw error;
  }
}

/**
 * The calls that could have led to each state, in the order of Next, keyed by the state's
 * zero-based index.
 */
function readAnswers(
  prints: readonly string[],
  disjuncts: readonly Disjunct[],
): Map<number, Named[]> {
  const found = new Map<number, Named[]>();
  const seen = new Set<string>();
  const table = new ValueTable();
  for (const { head, values } of records(prints)) {
    const disjunct = disjuncts[Number(head)];
    const [at = '', ...given] = values;
    if (disjunct === undefined || given.length !== disjunct.args.length) continue;
    const args = given.map((value) => table.format(table.parse(value)));
    const key = JSON.stringify([at, disjunct.action, ...args]);
    if (seen.has(key)) continue;
    seen.add(key);
    const reached = Number(at);
    found.set(reached, [...(found.get(reached) ?? []), { action: disjunct.action, args }]);
  }
  return found;
}
