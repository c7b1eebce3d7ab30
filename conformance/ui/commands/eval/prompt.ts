/**
 * Reads expressions line by line, from a terminal or a pipe.
 *
 * Invariant: only the end of the input, `:quit` or the command's signal ends it. In a terminal,
 * Ctrl-C is a key and no signal: it stops the evaluation, or else discards the line.
 */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface, type CompleterResult, type Interface } from 'node:readline';
import { attempt } from '../../../base/errors/attempt.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { makeFolder } from '../../../base/io/makeFolder.ts';
import { writeAtomicallySync } from '../../../base/io/writeAtomically.ts';
import { taskError } from '../../../project/tasks/taskError.ts';
import type { Answer } from '../../../results/schemas/evalReport.ts';
import type { SpecEvaluator } from './specEvaluator.ts';

export interface PromptOptions {
  readonly input: NodeJS.ReadableStream;
  /** Receives the prompt and the help. */
  readonly output: NodeJS.WritableStream;
  readonly isTerminal: boolean;
  readonly historyFile: string;
  readonly signal: AbortSignal;
  readonly onAnswer: (answer: Answer) => void;
}

const historySize = 1_000;
const commands = [':help', ':quit', ':state'];
const keywords = String.raw`BOOLEAN CASE CHOOSE DOMAIN ELSE ENABLED EXCEPT FALSE LAMBDA LET OTHER
  RECURSIVE STRING SUBSET THEN TRUE UNCHANGED UNION \cap \cup \div \in \intersect \notin \subseteq
  \union`.split(/\s+/);
const help = `Enter one TLA+ expression on a line. Name a value with LET x == 1 IN x + 1.
  :state N   move to state N of the trace; primes refer to the one after it
  :quit      leave, as Ctrl-D does
  Tab completes a name, Up recalls earlier lines, and Ctrl-C stops an evaluation.
`;

function complete(line: string, names: readonly string[]): CompleterResult {
  const word = /^:\w*$|(?:(?<!\/)\\)?\w[\w!]*$/.exec(line)?.[0] ?? '';
  const candidates = new Set(word === '' ? names : [...names, ...keywords, ...commands]);
  return [[...candidates].filter((each) => each.startsWith(word)).sort(), word];
}

/** The newest line is the first. */
function readHistory(file: string): string[] {
  const text = attempt(() => readFileSync(file, 'utf8')) ?? '';
  return text.split('\n').filter(Boolean).slice(0, historySize);
}

function saveHistory(file: string, lines: readonly string[]): void {
  try {
    makeFolder(dirname(file));
    writeAtomicallySync(file, lines.join('\n'));
  } catch {
    // The prompt also works with a cache that cannot be written.
  }
}

export class Prompt {
  readonly #lines: Interface;
  #evaluation: AbortController | undefined;
  #isClosed = false;
  readonly #evaluator: SpecEvaluator;
  readonly #options: PromptOptions;

  constructor(evaluator: SpecEvaluator, options: PromptOptions) {
    this.#evaluator = evaluator;
    this.#options = options;
    const { input, output, isTerminal, historyFile, signal } = options;
    this.#lines = createInterface({
      input,
      signal,
      terminal: isTerminal,
      ...(isTerminal && {
        output,
        historySize,
        history: readHistory(historyFile),
        completer: (line: string) => complete(line, evaluator.names),
      }),
    });
    this.#lines.on('history', (lines) => saveHistory(historyFile, lines));
    this.#lines.on('SIGINT', () => this.#interrupt());
    // Node leaves the input paused after Ctrl-Z.
    this.#lines.on('SIGCONT', () => this.#show());
    this.#lines.on('close', () => (this.#isClosed = true));
  }

  async run(): Promise<void> {
    const { signal, isTerminal, output } = this.#options;
    try {
      this.#show();
      for await (const line of this.#lines) {
        const text = line.trim();
        if (signal.aborted || text === ':quit' || text === ':q') return;
        if (text !== '' && !text.startsWith('\\*')) await this.#answer(text);
        this.#show();
      }
      if (isTerminal) output.write('\n');
    } finally {
      this.#lines.close();
    }
  }

  #show(): void {
    if (!this.#options.isTerminal || this.#isClosed) return;
    const { state, model } = this.#evaluator;
    this.#lines.setPrompt(model.trace ? `state ${state} of ${model.trace.steps.length}> ` : '> ');
    this.#lines.prompt(true);
  }

  #interrupt(): void {
    if (this.#evaluation !== undefined) return this.#evaluation.abort();
    if (this.#lines.line === '')
      this.#options.output.write('\nTo leave, press Ctrl-D or enter :quit.\n');
    this.#lines.write(null, { ctrl: true, name: 'e' });
    this.#lines.write(null, { ctrl: true, name: 'u' });
    this.#show();
  }

  async #answer(expression: string): Promise<void> {
    const { onAnswer } = this.#options;
    const { state } = this.#evaluator;
    this.#evaluation = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, this.#evaluation.signal]);
    try {
      if (expression.startsWith(':')) this.#obey(expression);
      else
        onAnswer({ expression, state, value: await this.#evaluator.evaluate(expression, signal) });
    } catch (error) {
      if (this.#options.signal.aborted) return;
      const { message, next } = signal.aborted
        ? { message: 'interrupted', next: undefined }
        : taskError('eval', error);
      onAnswer({ expression, state, error: message, next });
    } finally {
      this.#evaluation = undefined;
    }
  }

  #obey(line: string): void {
    const [command, ...rest] = line.split(/\s+/);
    if (command === ':help') this.#options.output.write(help);
    else if (command === ':state') this.#evaluator.moveTo(Number(rest.join(' ')));
    else
      throw new UsageError(
        'command',
        `there is no command ${command}`,
        `Use one of ${commands.join(', ')}.`,
      );
  }
}
