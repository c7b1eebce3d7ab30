// Recovers the action and arguments of each step of a counterexample from its pair of states. One
// short TLC run evaluates which disjuncts of Next are true of each pair.
//
// Invariants: a step is labelled only with an action and arguments that allow it. If TLC cannot
// answer for a step, the step is left unchanged.

import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { ValueTable } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';
import { formatDisjunctCall, definitionsOf, type Disjunct } from './actions.ts';
import { printValueFormula, parsePrintedRecords } from './arguments.ts';
import type { SpecBehaviour } from './declarations.ts';
import { collectModelValues } from './instances.ts';
import { queryTlc, queryInitAndNext, type TlcQueryOptions } from './tlcQuery.ts';

/** The TLA+ variable that holds the index of the state pair being evaluated. */
export const stepIndexVariable = 'bisimAt';
/** In a longer counterexample, only the last steps are labelled. */
const stepsMax = 1_000;

/**
 * Returns the result with arguments added to each step of its trace for which they can be
 * recovered.
 */
export async function labelCounterexample<
  Result extends Pick<TlcResult, 'trace' | 'lasso' | 'back'>,
>(tlc: Result, spec: SpecBehaviour, options: TlcQueryOptions): Promise<Result> {
  const { trace = [], lasso, back } = tlc;
  const loopStart = typeof lasso === 'number' ? trace[lasso - 1] : undefined;
  if (loopStart === undefined || back === undefined) {
    return { ...tlc, trace: await labelTraceSteps(trace, spec, options) };
  }
  // `back`, the step that closes the loop of a liveness counterexample, is labelled like any other
  // step.
  const labelled = await labelTraceSteps(
    [...trace, { ...back, state: loopStart.state }],
    spec,
    options,
  );
  const { state: _state, location: _location, ...closingStep } = labelled.at(-1)!;
  return { ...tlc, trace: labelled.slice(0, -1), back: closingStep };
}

export async function labelTraceSteps(
  trace: readonly TlcTraceStep[],
  spec: SpecBehaviour,
  options: TlcQueryOptions,
): Promise<readonly TlcTraceStep[]> {
  if (trace.length < 2 || trace.some(({ args }) => args !== undefined)) return trace;
  const firstIndex = Math.max(0, trace.length - stepsMax);
  const examinedSteps = trace.slice(firstIndex);
  const { variables, operators } = spec.declarations;
  const formatted = formatTraceStates(examinedSteps, variables);
  const hasNameClash = [...variables, ...operators.map(({ name }) => name)].includes(
    stepIndexVariable,
  );
  if (formatted === undefined || hasNameClash) return trace;
  const stepLabels = examinedSteps.slice(1).map(({ action }) => action);
  const answer = await queryStates(formatted, queryDefinitions(spec, stepLabels), spec, options);
  const candidatesByState = readAnswers(answer.prints, spec.disjuncts);
  return trace.map((step, index) => {
    const candidates = candidatesByState.get(index - firstIndex) ?? [];
    return withArguments(step, candidates);
  });
}

interface ActionCall {
  readonly action: string;
  readonly args: readonly string[];
}

/**
 * Prefers the candidate whose action matches TLC's label for the step, and otherwise takes the
 * first.
 */
function withArguments(step: TlcTraceStep, candidates: readonly ActionCall[]): TlcTraceStep {
  const matching = candidates.filter(({ action }) => action === step.action);
  const [first] = matching.length > 0 ? matching : candidates;
  return first === undefined ? step : { ...step, action: first.action, args: first.args };
}

/**
 * Runs a TLC query over the given states. `definitions` may use `BisimStates`, the variable
 * `stepIndexVariable` and the disjuncts of Next.
 */
function queryStates(
  { states, modelValues: models }: FormattedStates,
  definitions: readonly string[],
  { disjuncts }: SpecBehaviour,
  options: TlcQueryOptions,
): Promise<TlcResult> {
  const sharedDefinitions = [
    `VARIABLE ${stepIndexVariable}`,
    ...states.map((state, k) => `BisimState${k + 1} == <<${state.join(', ')}>>`),
    `BisimStates == <<${states.map((_, k) => `BisimState${k + 1}`).join(', ')}>>`,
    ...definitionsOf(disjuncts),
  ];
  return queryTlc(
    { definitions: [...sharedDefinitions, ...definitions], models },
    queryInitAndNext,
    options,
  );
}

/**
 * The TLA+ definitions of a query that steps through the states and prints the disjuncts that match
 * each step. `stepLabels` has TLC's label for each step. If some disjuncts have that label, only
 * they are evaluated, because comparing the effect of another disjunct with the actual step may be
 * a type error.
 */
function queryDefinitions(
  { declarations, disjuncts }: SpecBehaviour,
  stepLabels: readonly (string | undefined)[],
): string[] {
  const { variables } = declarations;
  const labels = new Set(disjuncts.map(labelOf));
  const assignState = (prime: string, stateNumber: string): string[] =>
    variables.map((name, i) => `${name}${prime} = BisimStates[${stateNumber}][${i + 1}]`);
  // Successor indexes are listed instead of computed, because a spec need not extend Naturals.
  const successorIndexes = stepLabels.map((_, k) => k + 2).join(', ');
  return [
    `BisimSuccessors == <<${successorIndexes}>>`,
    `BisimInit == ${[`${stepIndexVariable} = 1`, ...assignState('', '1')].join('\n  /\\ ')}`,
    ...disjuncts.map((disjunct, index) => {
      const stepNumbers = stepLabels.flatMap((action, k) =>
        action === undefined || !labels.has(action) || action === labelOf(disjunct) ? [k + 1] : [],
      );
      return `BisimPrintMatches${index} == ${stepIndexVariable} \\in {${stepNumbers.join(', ')}} =>\n${printMatchesFormula(disjunct, index)}`;
    }),
    'BisimNext ==',
    `  /\\ ${stepIndexVariable} \\in DOMAIN BisimSuccessors`,
    `  /\\ ${stepIndexVariable}' = BisimSuccessors[${stepIndexVariable}]`,
    ...assignState("'", `BisimSuccessors[${stepIndexVariable}]`).map((line) => `  /\\ ${line}`),
    // All variables are assigned above, so TLC only evaluates the following conjuncts.
    ...disjuncts.map((_, index) => `  /\\ BisimPrintMatches${index}`),
  ];
}

const labelOf = ({ action, label = action }: Disjunct): string => label;

/**
 * A formula that prints every combination of arguments with which the disjunct is true of the state
 * pair. The formula itself is always true.
 */
function printMatchesFormula(disjunct: Disjunct, index: number): string {
  const { binders, args } = disjunct;
  const quantifiers = binders.map(({ text }) => `\\A ${text} :\n`).join('');
  const prints = [
    `PrintT("@bisim ${index}")`,
    ...[stepIndexVariable, ...args].map(printValueFormula),
  ];
  return `${quantifiers} IF ${formatDisjunctCall(disjunct, args)}\n THEN ${prints.join('\n  /\\ ')}\n ELSE TRUE`;
}

export const stateFormula = (
  variables: readonly string[],
  values: readonly string[],
  prime = '',
): string => `(${variables.map((name, i) => `${name}${prime} = ${values[i]}`).join(' /\\ ')})`;

interface FormattedStates {
  readonly states: readonly (readonly string[])[];
  readonly modelValues: ReadonlySet<string>;
}

/**
 * Formats each variable of each state as one line of TLA+ text, and collects the model values.
 * Returns undefined if a value cannot be parsed.
 */
export function formatTraceStates(
  trace: readonly TlcTraceStep[],
  variables: readonly string[],
): FormattedStates | undefined {
  const table = new ValueTable();
  const modelValues = new Set<string>();
  try {
    const states = trace.map(({ state }) =>
      variables.map((name) => {
        const id = table.parse(state[name] ?? '');
        collectModelValues(table.value(id), modelValues);
        return table.format(id);
      }),
    );
    return { states, modelValues };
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
): Map<number, ActionCall[]> {
  const candidatesByState = new Map<number, ActionCall[]>();
  const seen = new Set<string>();
  const table = new ValueTable();
  for (const { heading: head, values } of parsePrintedRecords(prints)) {
    const disjunct = disjuncts[Number(head)];
    const [stepNumber = '', ...printedArgs] = values;
    if (disjunct === undefined || printedArgs.length !== disjunct.args.length) continue;
    const args = printedArgs.map((value) => table.format(table.parse(value)));
    const key = JSON.stringify([stepNumber, disjunct.action, ...args]);
    if (seen.has(key)) continue;
    seen.add(key);
    const stateIndex = Number(stepNumber);
    candidatesByState.set(stateIndex, [
      ...(candidatesByState.get(stateIndex) ?? []),
      { action: disjunct.action, args },
    ]);
  }
  return candidatesByState;
}
