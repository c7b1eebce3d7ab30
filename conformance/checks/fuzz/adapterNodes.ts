/** Serves the fuzzer's requests from an adapter that hosts all nodes. */
import { z } from 'zod';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { AdapterError, noGreeting } from '../adapter/adapterError.ts';
import { AdapterProcess } from '../adapter/adapterProcess.ts';
import { commandWords } from '../adapter/commandWords.ts';
import { invalidText, replyPrefix } from '../adapter/protocol.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { descriptionSchema, NodeError, protocolVersion } from './protocol.ts';
import type { Description, NodeRequest, Nodes, Reply, ResetRequest } from './protocol.ts';
import { ReplyParser } from './replyParser.ts';
import { idleSeconds, staysIdle } from './silentProgram.ts';

export interface AdapterOptions {
  readonly command: string;
  readonly cwd: string;
  readonly signal: AbortSignal;
  readonly onOutput?: ((text: string) => void) | undefined;
}

/** Long enough for `go run` or `cargo run` to compile first. */
const startupTimeoutMs = 120_000;
/** A program prints this if it has to wait for something before it can greet. */
const waitNotice = '@bisim-wait';
/** No build prints so much. */
const earlyOutputMax = 16 << 20;
const hello = { op: 'hello', version: protocolVersion };
const greetingAdvice = `The command must be an adapter, not the system itself: it reads one line, prints ${replyPrefix}{"version":1,"nodes":[…]} and flushes. bisim init --fuzz writes an example.`;

/** The search was stopped before the command had greeted. */
export class NoGreetingYet extends ModelUndecided {
  readonly advice = `It may still have been compiling. ${greetingAdvice}`;
}

export class AdapterNodes implements Nodes {
  description!: Description;
  #process: AdapterProcess | undefined;
  readonly #parser = new ReplyParser();
  readonly #interrupt = (): void => void this.#process?.fail(() => 'interrupted');
  readonly #options: AdapterOptions;

  private constructor(options: AdapterOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', this.#interrupt);
  }

  static async open(options: AdapterOptions): Promise<AdapterNodes> {
    const nodes = new AdapterNodes(options);
    try {
      nodes.description = await nodes.#spawn();
      return nodes;
    } catch (error) {
      await nodes.close();
      throw error;
    }
  }

  async request(request: ResetRequest | NodeRequest): Promise<Reply> {
    if (request.op === 'reset' && this.#process?.isIdle !== true) await this.#spawn();
    try {
      const node = request.op === 'reset' ? undefined : request.node;
      const reply = (await this.#exchange(request, this.description.stepMs, node)) as Reply | null;
      if (request.op === 'reset' && typeof reply?.error === 'string')
        throw new NodeError('crash', 'the adapter could not reset its nodes', reply.error);
      return reply!;
    } catch (error) {
      if (!(error instanceof AdapterError)) throw error;
      throw new NodeError(error.isTimeout ? 'hang' : 'crash', error.message, error.details);
    }
  }

  async close(): Promise<void> {
    this.#options.signal.removeEventListener('abort', this.#interrupt);
    await this.#process?.shutDown(1_000).catch(() => undefined);
  }

  async #spawn(): Promise<Description> {
    const { command, signal } = this.#options;
    if (signal.aborted) throw new ModelUndecided('interrupted');
    const greeting = await this.#greet();
    if (typeof greeting === 'object' && greeting !== null && 'actions' in greeting)
      throw new UsageError(
        'exec-start',
        `${command} is an adapter for bisim replay --exec, and does not host a cluster`,
        'Run it with bisim replay, or write a cluster with bisim init --fuzz.',
      );
    const { data, error } = descriptionSchema.safeParse(greeting);
    if (data !== undefined) return data;
    throw new UsageError(
      'exec-start',
      `the greeting of ${command} is invalid:\n${z.prettifyError(error)}`,
      greetingAdvice,
    );
  }

  /** Starts the process, and stops it as soon as it is evident that it will not greet. */
  async #greet(): Promise<unknown> {
    const { command, cwd } = this.#options;
    const watch = new AbortController();
    const reject = (problem: string): void => void process.fail(() => problem);
    let outputLength = 0;
    const onOutput = (text: string): void => {
      this.#options.onOutput?.(text);
      if (text.includes(waitNotice)) watch.abort();
      if (watch.signal.aborted) return;
      if ((outputLength += text.length) > earlyOutputMax) reject('it prints without end');
    };
    const process = new AdapterProcess({ words: commandWords(command), cwd, onOutput });
    this.#process = process;
    const silence = `it has been idle for ${idleSeconds} s, so it does not seem to speak the adapter protocol (a program that is only waiting can print ${waitNotice} first)`;
    if (process.pid !== undefined)
      void staysIdle(process.pid, watch.signal).then((isIdle) => isIdle && reject(silence));
    try {
      return await this.#exchange(hello, startupTimeoutMs);
    } catch (error) {
      if (error instanceof ModelUndecided) throw new NoGreetingYet(error.message);
      throw error instanceof AdapterError ? noGreeting(command, error, greetingAdvice) : error;
    } finally {
      watch.abort();
    }
  }

  async #exchange(request: object, limitMs: number, node?: string): Promise<unknown> {
    const process = this.#process!;
    let line = '';
    try {
      [line = ''] = await process.sendRequest(`${JSON.stringify(request)}\n`, 1, limitMs);
      return node === undefined ? JSON.parse(line) : this.#parser.parse(node, line);
    } catch (error) {
      if (this.#options.signal.aborted) throw new ModelUndecided('interrupted');
      if (!(error instanceof SyntaxError)) throw error;
      const message = invalidText('reply', 'it is not JSON', line);
      throw new UsageError('cluster', message, 'Print each reply as one line of JSON.');
    }
  }
}
