// Finds the messages that each step of a counterexample reads without consuming them, as in specs
// that never remove a message from the network. One short TLC run checks, for each message, whether
// the same step is possible without it.
//
// Invariants: a message is reported only if the step needs it. If TLC cannot answer a question, the
// step is left unchanged.

import type { TlcTraceStep } from '../tlc/result.ts';
import { messagesIn, withoutMessage } from '../value/message.ts';
import { ValueTable, type ValueId } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';
import { printValueFormula, parsePrintedRecords } from './arguments.ts';
import type { SpecBehaviour } from './declarations.ts';
import {
  queryStates,
  stepIndexVariable,
  formatTraceStates,
  printMatchesFormula,
} from './stepNames.ts';
import type { TlcQueryOptions } from './tlcQuery.ts';

/** In a long counterexample, only the last steps are examined. */
const questionsMax = 300;

/**
 * Asks whether a step is possible without a message. `stateIndex` is the index of the state that the step
 * leads to.
 */
interface Question {
  readonly stateIndex: number;
  /**
   * Absent for the control question about the unmodified step. Unless that step is possible, the
   * other answers about it are ignored.
   */
  readonly removal?: {
    readonly message: string;
    /** The one-based index of the variable, followed by its values before and after the step. */
    readonly variable: number;
    readonly before: string;
    readonly after: string;
  };
}

/** Returns the trace with `reads` set on the steps that need messages which they do not consume. */
export async function annotateMessagesRead(
  trace: readonly TlcTraceStep[],
  spec: SpecBehaviour,
  options: TlcQueryOptions,
): Promise<readonly TlcTraceStep[]> {
  const { variables } = spec.declarations;
  const rows = formatTraceStates(trace, variables);
  const questions = rows === undefined ? [] : questionsOf(trace, variables);
  if (rows === undefined || questions.length === 0) return trace;
  const answer = await queryStates(rows, queryDefinitions(trace, questions, spec), spec, options);
  const { evaluated: asked, possible } = parseAnswers(answer.prints, trace, questions, spec);
  return trace.map((step, stateIndex) => {
    const stepQuestions = questions.flatMap((item, questionIndex) =>
      item.stateIndex === stateIndex ? [{ ...item, row: questionIndex }] : [],
    );
    const control = stepQuestions.find(({ removal }) => removal === undefined);
    if (control === undefined || !possible.has(control.row)) return step;
    const reads = stepQuestions.flatMap(({ row: questionIndex, removal }) =>
      removal !== undefined && asked.has(questionIndex) && !possible.has(questionIndex)
        ? [removal.message]
        : [],
    );
    return reads.length === 0 ? step : { ...step, reads };
  });
}

function questionsOf(trace: readonly TlcTraceStep[], variables: readonly string[]): Question[] {
  const table = new ValueTable();
  const questions: Question[] = [];
  for (let stateIndex = trace.length - 1; stateIndex > 0; stateIndex -= 1) {
    const [before, after] = [trace[stateIndex - 1]?.state ?? {}, trace[stateIndex]?.state ?? {}];
    const stepQuestions = variables.flatMap((name, variable) =>
      retainedMessages(table, [before[name] ?? '', after[name] ?? '']).map((item) => ({
        stateIndex,
        removal: { ...item, variable: variable + 1 },
      })),
    );
    if (stepQuestions.length === 0) continue;
    if (questions.length + stepQuestions.length >= questionsMax) break;
    questions.push({ stateIndex }, ...stepQuestions);
  }
  return questions;
}

/**
 * The messages that a variable holds both before and after a step, each with the variable's two
 * values without that message.
 */
function retainedMessages(
  table: ValueTable,
  texts: readonly [string, string],
): { message: string; before: string; after: string }[] {
  try {
    const [before, after] = texts.map((text) => table.value(table.parse(text)));
    if (before === undefined || after === undefined) return [];
    const ids = (value: typeof before): Set<ValueId> =>
      new Set(
        [...messagesIn(value)].flatMap(([item, count]) => (count > 0 ? [table.intern(item)] : [])),
      );
    const idsAfter = ids(after);
    const formatWithout = (value: typeof before, id: ValueId): string =>
      table.format(table.intern(withoutMessage(value, (item) => table.intern(item) === id)));
    return [...ids(before)]
      .filter((id) => idsAfter.has(id))
      .map((id) => ({
        message: table.format(id),
        before: formatWithout(before, id),
        after: formatWithout(after, id),
      }))
      .filter((item) => item.before !== table.format(table.intern(before)));
  } catch (error) {
    if (error instanceof ValueError) return [];
    throw error;
  }
}

function queryDefinitions(
  trace: readonly TlcTraceStep[],
  questions: readonly Question[],
  { declarations: { variables }, disjuncts }: SpecBehaviour,
): string[] {
  const stateAssignment = (prime: string, from: number, changed: number): string =>
    variables
      .map((name, i) => {
        const question = `BisimAsked[${stepIndexVariable}]`;
        const originalValue = `BisimStates[${question}[${from}]][${i + 1}]`;
        return `${name}${prime} = IF ${question}[3] = ${i + 1} THEN ${question}[${changed}] ELSE ${originalValue}`;
      })
      .join('\n  /\\ ');
  const rows = questions.map(({ stateIndex, removal }) =>
    removal === undefined
      ? `<<${stateIndex}, ${stateIndex + 1}, 0, 0, 0>>`
      : `<<${stateIndex}, ${stateIndex + 1}, ${removal.variable}, ${removal.before}, ${removal.after}>>`,
  );
  const questionList = questions.map((_, questionIndex) => questionIndex + 1).join(', ');
  const reportDefinitions = disjuncts.map((disjunct, index) => {
    const questionNumbers = questions.flatMap(({ stateIndex }, questionIndex) =>
      trace[stateIndex]?.action === disjunct.action ? [questionIndex + 1] : [],
    );
    return `BisimTell${index} == ${stepIndexVariable} \\in {${questionNumbers.join(', ')}} =>\n${printMatchesFormula(disjunct, index)}`;
  });
  return [
    `BisimAsked == <<\n${rows.join(',\n')}>>`,
    `BisimInit ==\n  /\\ ${stepIndexVariable} \\in {${questionList}}\n  /\\ ${stateAssignment('', 1, 4)}`,
    ...reportDefinitions,
    `BisimNext ==\n  /\\ ${stepIndexVariable} # 0\n  /\\ ${stepIndexVariable}' = 0\n  /\\ ${stateAssignment("'", 2, 5)}`,
    ...reportDefinitions.map((_, index) => `  /\\ BisimTell${index}`),
    `  /\\ PrintT("@bisim asked") /\\ ${printValueFormula(stepIndexVariable)}`,
  ];
}

/**
 * The indexes of the questions that TLC evaluated, and of those whose step is possible with the
 * original action and arguments.
 */
function parseAnswers(
  prints: readonly string[],
  trace: readonly TlcTraceStep[],
  questions: readonly Question[],
  { disjuncts }: SpecBehaviour,
): { readonly evaluated: ReadonlySet<number>; readonly possible: ReadonlySet<number> } {
  const evaluated = new Set<number>();
  const possible = new Set<number>();
  const table = new ValueTable();
  const normalize = (text: string): string => table.format(table.parse(text));
  for (const { head, values } of parsePrintedRecords(prints)) {
    const [at = '', ...printedArgs] = values;
    const questionIndex = Number(at) - 1;
    if (head === 'asked') evaluated.add(questionIndex);
    const disjunct = disjuncts[Number(head)];
    const step = trace[questions[questionIndex]?.stateIndex ?? -1];
    if (disjunct === undefined || step === undefined) continue;
    const args = (step.args ?? printedArgs).map(normalize);
    const isSameCall =
      disjunct.action === step.action && printedArgs.map(normalize).join() === args.join();
    if (isSameCall) possible.add(questionIndex);
  }
  return { evaluated, possible };
}
