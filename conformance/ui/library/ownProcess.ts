/**
 * A process that the library starts for the user's code. A test runner's mocks, loaders, fake timers and
 * coverage cannot make a verdict there differ from the command's, and Bisim guards the databases there
 * from the first import on.
 *
 * Invariants:
 * - The process has the environment of the test, and ends when that closes it or dies.
 * - A call that gets no result rejects.
 */
import { fork, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { realTimers } from '../../base/runtime/realTimers.ts';
import { conditionFlags } from '../../base/userCode/nodeOptions.ts';
import { fromSentError, type SentError } from './sentError.ts';

/** Inputs and results are cloned. So are the options, apart from their callbacks and their `signal`. */
export type Jobs = Readonly<Record<string, (input: never, options: never) => Promise<unknown>>>;

type OptionsOf<Job extends Jobs[string]> = Partial<Parameters<Job>[1] & object>;

export interface JobRequest {
  readonly id: number;
  readonly name: string;
  readonly input: unknown;
  readonly options: object;
  /** The names of the options that are functions. */
  readonly callbacks: readonly string[];
  readonly isAborted: boolean;
}

export type JobMessage = { readonly id: number } & (
  | { readonly type: 'callback'; readonly callback: string; readonly args: unknown[] }
  | { readonly type: 'result'; readonly result: unknown }
  | { readonly type: 'error'; readonly error: SentError }
);

export interface ProcessSettings {
  /** The built module that calls `serveJobs`. */
  readonly entry: string;
  /** Variables to add. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined;
  /** Whether it inherits Node's loaders and the standard output, as a thread would. */
  readonly isLikeThread: boolean;
}

interface Call {
  readonly options: object;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

/** How long a process may take to stop its work, before it is killed. */
export const stopGraceMs = 10_000;

/** The flags of Node that give code a feature or memory. Others would start a runner or a debugger. */
const featureFlag =
  /^--(expose.gc|harmony.*|(max.(old|semi).space|stack).size=\d+|(no-)?experimental-(eventsource|require-module|sqlite|vm-modules|wasm-modules|websocket|webstorage))$/;
const loaderOption = /^(-r|--(import|require|(experimental-)?loader))$/;
const loaderFlag =
  /^--(enable-source-maps|preserve-symlinks|no-warnings|(no-)?(experimental-)?(strip-types|transform-types|detect-module|import-meta-resolve))$/;

function inheritedFlags(withLoaders: boolean): string[] {
  const isLoader = (flag: string, previous = ''): boolean =>
    loaderFlag.test(flag) || loaderOption.test(flag.split('=')[0]!) || loaderOption.test(previous);
  return process.execArgv.filter(
    (flag, i, all) => featureFlag.test(flag) || (withLoaders && isLoader(flag, all[i - 1])),
  );
}

let callersEnvironment: NodeJS.ProcessEnv | undefined;

/**
 * For `index.cjs`, whose caller has a copy of the environment that this module cannot see. It applies to
 * the processes that `call` starts before it returns, so a function must start its own before any `await`.
 */
export function withEnvironment<T>(environment: NodeJS.ProcessEnv, call: () => T): T {
  callersEnvironment = environment;
  try {
    return call();
  } finally {
    callersEnvironment = undefined;
  }
}

export class OwnProcess<J extends Jobs> {
  readonly #child: ChildProcess;
  readonly #calls = new Map<number, Call>();
  /** Resolves with the error for the calls that are left. */
  readonly #ended: Promise<Error>;
  #nextId = 0;

  constructor({ entry, environment, isLikeThread }: ProcessSettings) {
    const child = fork(entry, {
      execArgv: [...inheritedFlags(isLikeThread), ...conditionFlags()],
      // Node passes this variable on, unless the child has a value of its own.
      env: { ...(callersEnvironment ?? process.env), ...environment, NODE_V8_COVERAGE: '' },
      serialization: 'advanced',
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    this.#child = child;
    forward(child.stdout as Socket | undefined, isLikeThread ? process.stdout : process.stderr);
    forward(child.stderr as Socket | undefined, process.stderr);
    child.on('message', (message: JobMessage) => this.#receive(message));
    this.#ended = new Promise((resolve) => {
      child.on('error', resolve);
      child.on('exit', (code, signalName) => {
        const cause = signalName ?? `exit code ${code}`;
        resolve(new Error(`the process of the check ended without a result: ${cause}`));
      });
    });
  }

  async call<Name extends keyof J & string>(
    name: Name,
    input: Parameters<J[Name]>[0],
    options: OptionsOf<J[Name]> = {},
  ): Promise<Awaited<ReturnType<J[Name]>>> {
    const id = this.#nextId++;
    const { signal, ...rest } = options as { readonly signal?: AbortSignal };
    const entries = Object.entries(rest);
    const callbacks = entries
      .filter(([, value]) => typeof value === 'function')
      .map(([key]) => key);
    const data = Object.fromEntries(entries.filter(([key]) => !callbacks.includes(key)));
    const abort = (): void => this.#send({ abort: id });
    try {
      return await new Promise((resolve, reject) => {
        this.#calls.set(id, { options, resolve, reject });
        this.#keepAliveIfBusy();
        void this.#ended.then(reject);
        const isAborted = signal?.aborted === true;
        this.#send({ id, name, input, options: data, callbacks, isAborted });
        signal?.addEventListener('abort', abort);
      });
    } finally {
      signal?.removeEventListener('abort', abort);
      this.#calls.delete(id);
      this.#keepAliveIfBusy();
    }
  }

  callAndClose<Name extends keyof J & string>(
    name: Name,
    input: Parameters<J[Name]>[0],
    options: OptionsOf<J[Name]> = {},
  ): Promise<Awaited<ReturnType<J[Name]>>> {
    return this.call(name, input, options).finally(() => this.close());
  }

  async close(): Promise<void> {
    this.#child.ref();
    if (this.#child.connected) this.#child.disconnect();
    const timer = realTimers.setTimeout(() => this.#child.kill('SIGKILL'), stopGraceMs);
    await this.#ended;
    realTimers.clearTimeout(timer);
  }

  /** Sending can fail only because the process has ended, which the calls report. */
  #send(message: JobRequest | { readonly abort: number }): void {
    this.#child.send(message, () => undefined);
  }

  #receive(message: JobMessage): void {
    // Under `--watch`, Node sends messages of its own.
    const call = this.#calls.get(message.id);
    if (call === undefined) return;
    if (message.type === 'result') return call.resolve(message.result);
    if (message.type === 'error') return call.reject(fromSentError(message.error));
    try {
      const callback = Reflect.get(call.options, message.callback) as (...args: unknown[]) => void;
      callback(...message.args);
    } catch (error) {
      call.reject(error);
    }
  }

  /** If a filter skips all tests of a suite, nobody closes its process. */
  #keepAliveIfBusy(): void {
    const method = this.#calls.size > 0 ? 'ref' : 'unref';
    this.#child[method]();
    this.#child.channel?.[method]();
  }
}

/** A runner may use the output for its own protocol, so the process must not write to it directly. */
function forward(source: Socket | undefined, sink: NodeJS.WriteStream): void {
  source?.setEncoding('utf8').on('data', (text: string) => void sink.write(text));
  // A child of the code may keep the pipe open.
  source?.unref();
}
