// Finds the messages that each step of a counterexample reads without consuming them, as in specs
// that never remove a message from the network. One short TLC run answers a question for each step
// and message: is the same step possible without that message?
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
   * The message to remove. Absent for the control question, which asks about the unmodified step.
   * If even that step is not possible, the other answers about the step are ignored.
   */
  readonly removal?: {
    readonly message: string;
    /**
     * The one-based index of the variable that holds the message. `before` and `after` are its
     * values around the step, without the message.
     */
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
  const formattedStates = formatTraceStates(trace, variables);
  const questions = formattedStates === undefined ? [] : questionsOf(trace, variables);
  if (formattedStates === undefined || questions.length === 0) return trace;
  const answer = await queryStates(
    formattedStates,
    queryDefinitions(trace, questions, spec),
    spec,
    options,
  );
  const { evaluated, possible } = parseAnswers(answer.prints, trace, questions, spec);
  return trace.map((step, stateIndex) => {
    const stepQuestions = questions.flatMap((question, questionIndex) =>
      question.stateIndex === stateIndex ? [{ ...question, questionIndex }] : [],
    );
    const control = stepQuestions.find(({ removal }) => removal === undefined);
    if (control === undefined || !possible.has(control.questionIndex)) return step;
    const reads = stepQuestions.flatMap(({ questionIndex, removal }) =>
      removal !== undefined && evaluated.has(questionIndex) && !possible.has(questionIndex)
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
    const stepQuestions = variables.flatMap((name, variableIndex) =>
      retainedMessages(table, [before[name] ?? '', after[name] ?? '']).map((removal) => ({
        stateIndex,
        removal: { ...removal, variable: variableIndex + 1 },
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
    const messageIds = (value: typeof before): Set<ValueId> =>
      new Set(
        [...messagesIn(value)].flatMap(([item, count]) => (count > 0 ? [table.intern(item)] : [])),
      );
    const idsAfter = messageIds(after);
    const formatWithout = (value: typeof before, id: ValueId): string =>
      table.format(table.intern(withoutMessage(value, (item) => table.intern(item) === id)));
    return [...messageIds(before)]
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

/**
 * The TLA+ definitions that ask the questions. Each question is a tuple with five columns: the
 * numbers of the states before and after the step, the variable to change (0 for none), and that
 * variable's two values.
 */
function queryDefinitions(
  trace: readonly TlcTraceStep[],
  questions: readonly Question[],
  { declarations: { variables }, disjuncts }: SpecBehaviour,
): string[] {
  const stateAssignment = (prime: string, stateColumn: number, valueColumn: number): string =>
    variables
      .map((name, i) => {
        const question = `BisimQuestions[${stepIndexVariable}]`;
        const originalValue = `BisimStates[${question}[${stateColumn}]][${i + 1}]`;
        return `${name}${prime} = IF ${question}[3] = ${i + 1} THEN ${question}[${valueColumn}] ELSE ${originalValue}`;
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
    return `BisimPrintMatches${index} == ${stepIndexVariable} \\in {${questionNumbers.join(', ')}} =>\n${printMatchesFormula(disjunct, index)}`;
  });
  return [
    `BisimQuestions == <<\n${rows.join(',\n')}>>`,
    `BisimInit ==\n  /\\ ${stepIndexVariable} \\in {${questionList}}\n  /\\ ${stateAssignment('', 1, 4)}`,
    ...reportDefinitions,
    `BisimNext ==\n  /\\ ${stepIndexVariable} # 0\n  /\\ ${stepIndexVariable}' = 0\n  /\\ ${stateAssignment("'", 2, 5)}`,
    ...reportDefinitions.map((_, index) => `  /\\ BisimPrintMatches${index}`),
    `  /\\ PrintT("@bisim evaluated") /\\ ${printValueFormula(stepIndexVariable)}`,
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
  for (const { heading: head, values } of parsePrintedRecords(prints)) {
    const [questionNumber = '', ...printedArgs] = values;
    const questionIndex = Number(questionNumber) - 1;
    if (head === 'evaluated') evaluated.add(questionIndex);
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
