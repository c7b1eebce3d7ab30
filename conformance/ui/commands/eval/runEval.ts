/** Implements `bisim eval`. Values go to stdout, one on each line, and everything else to stderr. */
import { join, relative } from 'node:path';
import { Readable } from 'node:stream';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';
import { counted, formatInteger } from '../../../base/text/quantities.ts';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import { decodeChunks } from '../../../base/io/utf8.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import { terminalText } from '../../../report/text/terminalText.ts';
import { errorProblem } from '../../../results/errorProblem.ts';
import type { Answer, EvalReport } from '../../../results/schemas/evalReport.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import type { CommandContext } from '../command.ts';
import type { EvalFlags } from '../eval.ts';
import { EvaluationThread } from './evaluationThread.ts';
import { Prompt } from './prompt.ts';
import { loadEvalModel, SpecEvaluator } from './specEvaluator.ts';

/** A terminal needs seconds for a value of megabytes, and Ctrl-C could not stop it. */
const shownLengthMax = 10_000;

/** SANY and the compiler are slow when their code first runs. These spare the user's expressions that time. */
const warmUps = [
  String.raw`LET bisimF == [bisimX \in {1} |-> [bisimY |-> "a"]] IN [bisimF EXCEPT ![1].bisimY = @]`,
  String.raw`\A bisimX \in {bisimY \in BOOLEAN : bisimY} : CASE bisimX -> <<>> = <<>> [] OTHER -> TRUE`,
  String.raw`SelectSeq(<<-1, 2 * 3>>, LAMBDA bisimX : bisimX < Cardinality({bisimY + 1 : bisimY \in 1..2}))`,
  'IF TRUE THEN TRUE ELSE ENABLED Next',
  'bisimUnknown',
  '1 1',
];

export async function runEval(
  spec: string,
  expression: string | undefined,
  flags: EvalFlags,
  context: CommandContext,
): Promise<Outcome> {
  const releaseParser = keepParser();
  const printNote = (text: string): void =>
    void context.progress.write(terminalText(`note: ${text}\n`));
  const thread = new EvaluationThread(flags.timeout, printNote);
  try {
    const evaluator = new SpecEvaluator(await loadEvalModel(spec, flags, context), thread);
    for (const note of evaluator.model.notes) printNote(note);
    if (flags.state !== undefined) evaluator.moveTo(flags.state);
    const { module, cfg } = evaluator.model.files;
    const report: EvalReport = {
      schema: 'bisim.eval.1',
      verdict: 'ok',
      spec: relative(context.cwd, module),
      cfg: cfg === undefined ? null : relative(context.cwd, cfg),
      answers: [],
    };
    if (expression === undefined) return await answerLines(evaluator, report, flags, context);
    const value = await evaluator.evaluate(expression, context.signal);
    const answers = [{ expression, state: evaluator.state, value }];
    return { ...outcomeOf({ ...report, value, answers }), stdout: `${value}\n` };
  } finally {
    await Promise.all([thread.close(), releaseParser()]);
  }
}

function printAnswer({ expression, value, error, next }: Answer, isTerminal: boolean): void {
  if (value === undefined) {
    const label = isTerminal ? 'error' : `error in ${expression}`;
    process.stderr.write(terminalText(`${label}: ${error}\n${next ? `next: ${next}\n` : ''}`));
    return;
  }
  const omitted = isTerminal && process.stdout.isTTY ? value.length - shownLengthMax : 0;
  const rest = `… (${formatInteger(omitted)} more characters; pass the expression as an argument for all)`;
  process.stdout.write(
    terminalText(`${omitted > 0 ? value.slice(0, shownLengthMax) + rest : value}\n`),
  );
}

async function answerLines(
  evaluator: SpecEvaluator,
  report: EvalReport,
  { json, reporter = [] }: EvalFlags,
  { signal, environment, progress: output }: CommandContext,
): Promise<Outcome> {
  const printsText =
    !json && reporter.every(({ kind, file }) => kind === 'text' || file !== undefined);
  const isTerminal = process.stdin.isTTY === true && output.isTTY === true;
  for (const text of warmUps) await evaluator.evaluate(text, signal).catch(() => undefined);
  signal.throwIfAborted();
  const cfg = report.cfg === null ? 'without a cfg' : `with ${report.cfg}`;
  if (isTerminal)
    output.write(terminalText(`${report.spec} ${cfg}. Enter an expression, or :help.\n`));
  const answers: Answer[] = [];
  const onAnswer = (answer: Answer): void => {
    answers.push(answer);
    if (printsText) printAnswer(answer, isTerminal);
  };
  const historyFile = join(cacheFolder('eval', environment), 'history');
  const { stdin } = process;
  const input = stdin.isTTY ? stdin : Readable.from(decodeChunks(stdin, 'the standard input'));
  try {
    await new Prompt(evaluator, { input, output, isTerminal, historyFile, signal, onAnswer }).run();
  } finally {
    // After `:quit`, a pending read of an open pipe would keep the process alive.
    if (input !== stdin) for (const stream of [input, stdin]) stream.destroy();
  }
  signal.throwIfAborted();
  // A mistake that the user has seen at the prompt does not fail the command.
  const reported =
    isTerminal && printsText ? answers.filter(({ error }) => error === undefined) : answers;
  return outcomeOf({ ...report, answers: reported });
}

function outcomeOf(report: EvalReport): Outcome {
  const cases = report.answers.map(({ expression, value, error, next }): ReportCase => {
    const names = { group: report.spec, name: expression };
    if (error === undefined) return { ...names, verdict: 'passed', output: value! };
    const problem = errorProblem('usage', {
      what: expression,
      message: error,
      ...(next && { next }),
    });
    return { ...names, verdict: 'error', problems: [problem] };
  });
  const outcome = { exitCode: exitCodes.ok, report, text: '', stdout: '', cases };
  const failedCount = cases.filter(({ verdict }) => verdict === 'error').length;
  if (failedCount === 0) return outcome;
  const summary = `${failedCount} of ${counted(cases.length, 'expression')} had no value`;
  return {
    ...outcome,
    exitCode: exitCodes.usage,
    report: { ...report, verdict: 'error' },
    ending: { summary },
  };
}
