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
import { printed, records } from './arguments.ts';
import type { SpecBehaviour } from './declarations.ts';
import { askAboutStates, position, readStates, tell } from './stepNames.ts';
import type { AskOptions } from './tlcQuery.ts';

/** In a long counterexample, only the last steps are examined. */
const questionsMax = 300;

/**
 * Asks whether a step is possible without a message. `at` is the index of the state that it leads
 * to.
 */
interface Question {
  readonly at: number;
  /**
   * Absent for the control question about the unmodified step. Unless that step is possible, the
   * other answers about it are ignored.
   */
  readonly without?: {
    readonly message: string;
    /** The one-based index of the variable, followed by its values before and after the step. */
    readonly variable: number;
    readonly before: string;
    readonly after: string;
  };
}

/** Returns the trace with `reads` set on the steps that need messages which they do not consume. */
export async function messagesRead(
  trace: readonly TlcTraceStep[],
  spec: SpecBehaviour,
  o: AskOptions,
): Promise<readonly TlcTraceStep[]> {
  const { variables } = spec.declarations;
  const rows = readStates(trace, variables);
  const questions = rows === undefined ? [] : questionsOf(trace, variables);
  if (rows === undefined || questions.length === 0) return trace;
  const answer = await askAboutStates(rows, initAndNext(trace, questions, spec), spec, o);
  const { asked, possible } = answersOf(answer.prints, trace, questions, spec);
  return trace.map((step, at) => {
    const own = questions.flatMap((one, row) => (one.at === at ? [{ ...one, row }] : []));
    const real = own.find(({ without }) => without === undefined);
    if (real === undefined || !possible.has(real.row)) return step;
    const reads = own.flatMap(({ row, without }) =>
      without !== undefined && asked.has(row) && !possible.has(row) ? [without.message] : [],
    );
    return reads.length === 0 ? step : { ...step, reads };
  });
}

function questionsOf(trace: readonly TlcTraceStep[], variables: readonly string[]): Question[] {
  const table = new ValueTable();
  const found: Question[] = [];
  for (let at = trace.length - 1; at > 0; at -= 1) {
    const [before, after] = [trace[at - 1]?.state ?? {}, trace[at]?.state ?? {}];
    const own = variables.flatMap((name, variable) =>
      left(table, [before[name] ?? '', after[name] ?? '']).map((one) => ({
        at,
        without: { ...one, variable: variable + 1 },
      })),
    );
    if (own.length === 0) continue;
    if (found.length + own.length >= questionsMax) break;
    found.push({ at }, ...own);
  }
  return found;
}

/**
 * The messages that a variable holds both before and after a step, each with the variable's two
 * values without that message.
 */
function left(
  table: ValueTable,
  texts: readonly [string, string],
): { message: string; before: string; after: string }[] {
  try {
    const [before, after] = texts.map((text) => table.value(table.parse(text)));
    if (before === undefined || after === undefined) return [];
    const ids = (value: typeof before): Set<ValueId> =>
      new Set(
        [...messagesIn(value)].flatMap(([one, many]) => (many > 0 ? [table.intern(one)] : [])),
      );
    const there = ids(after);
    const without = (value: typeof before, id: ValueId): string =>
      table.format(table.intern(withoutMessage(value, (one) => table.intern(one) === id)));
    return [...ids(before)]
      .filter((id) => there.has(id))
      .map((id) => ({
        message: table.format(id),
        before: without(before, id),
        after: without(after, id),
      }))
      .filter((one) => one.before !== table.format(table.intern(before)));
  } catch (error) {
    if (error instanceof ValueError) return [];
    throw error;
  }
}

function initAndNext(
  trace: readonly TlcTraceStep[],
  questions: readonly Question[],
  { declarations: { variables }, disjuncts }: SpecBehaviour,
): string[] {
  const side = (prime: string, from: number, changed: number): string =>
    variables
      .map((name, i) => {
        const asked = `BisimAsked[${position}]`;
        const whole = `BisimStates[${asked}[${from}]][${i + 1}]`;
        return `${name}${prime} = IF ${asked}[3] = ${i + 1} THEN ${asked}[${changed}] ELSE ${whole}`;
      })
      .join('\n  /\\ ');
  const rows = questions.map(({ at, without }) =>
    without === undefined
      ? `<<${at}, ${at + 1}, 0, 0, 0>>`
      : `<<${at}, ${at + 1}, ${without.variable}, ${without.before}, ${without.after}>>`,
  );
  const all = questions.map((_, row) => row + 1).join(', ');
  const tells = disjuncts.map((disjunct, index) => {
    const own = questions.flatMap(({ at }, row) =>
      trace[at]?.action === disjunct.action ? [row + 1] : [],
    );
    return `BisimTell${index} == ${position} \\in {${own.join(', ')}} =>\n${tell(disjunct, index)}`;
  });
  return [
    `BisimAsked == <<\n${rows.join(',\n')}>>`,
    `BisimInit ==\n  /\\ ${position} \\in {${all}}\n  /\\ ${side('', 1, 4)}`,
    ...tells,
    `BisimNext ==\n  /\\ ${position} # 0\n  /\\ ${position}' = 0\n  /\\ ${side("'", 2, 5)}`,
    ...tells.map((_, index) => `  /\\ BisimTell${index}`),
    `  /\\ PrintT("@bisim asked") /\\ ${printed(position)}`,
  ];
}

/**
 * The indexes of the questions that TLC evaluated, and of those whose step is possible with the
 * original action and arguments.
 */
function answersOf(
  prints: readonly string[],
  trace: readonly TlcTraceStep[],
  questions: readonly Question[],
  { disjuncts }: SpecBehaviour,
): { readonly asked: ReadonlySet<number>; readonly possible: ReadonlySet<number> } {
  const asked = new Set<number>();
  const possible = new Set<number>();
  const table = new ValueTable();
  const same = (text: string): string => table.format(table.parse(text));
  for (const { head, values } of records(prints)) {
    const [at = '', ...given] = values;
    const row = Number(at) - 1;
    if (head === 'asked') asked.add(row);
    const disjunct = disjuncts[Number(head)];
    const step = trace[questions[row]?.at ?? -1];
    if (disjunct === undefined || step === undefined) continue;
    const args = (step.args ?? given).map(same);
    const isIt = disjunct.action === step.action && given.map(same).join() === args.join();
    if (isIt) possible.add(row);
  }
  return { asked, possible };
}
