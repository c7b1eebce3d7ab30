import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { registerForCleanup, killGroup } from '../../../tla/tlc/children.ts';
import { endMarker, endRequest } from './protocol.ts';
import { hasStalled } from './stall.ts';

/** The solver reported an error, crashed or printed something unexpected, instead of answering. */
export class SolverFailure extends Error {
  override readonly name: string = 'SolverFailure';
}

/** The solver computed for far longer than its resource limit should allow, and was stopped. */
export class SolverStall extends SolverFailure {
  override readonly name = 'SolverStall';
}

/** Matches the marker that ends a reply. cvc5 prints it with quotes, and Z3 without. */
const replyEnd = new RegExp(`"?${endMarker}"?\\r?\\n$`);
const errorLine = /^(?:\(error\b.*\n|unsupported\r?\n)/m;
const maxReplyLength = 2 ** 26;

/** One solver process, which handles one request at a time and is unusable after a failure. */
export class SolverProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  #pending: { resolve(reply: string): void; reject(error: unknown): void } | undefined;
  #failure: Error | undefined;
  #stdout = '';
  #stderr = '';

  constructor(command: string, args: readonly string[]) {
    this.#child = spawn(command, args, {
      // A process group lets us also stop a solver that a wrapper script started.
      detached: process.platform !== 'win32',
      env: { ...process.env, NODE_OPTIONS: '', NODE_EXTRA_CA_CERTS: '' },
    });
    const { stdin, stdout, stderr, pid } = this.#child;
    const release = registerForCleanup({ pid });
    // A broken pipe is reported by the close event.
    stdin.on('error', () => undefined);
    stdout.setEncoding('utf8').on('data', (text: string) => this.#receive(text));
    stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(0, 300);
    });
    this.#child.on('error', (error) => this.stop(new SolverFailure(error.message)));
    this.#child.on('close', (code, signal) => {
      release();
      const output = this.#stderr.trim().replaceAll(/\s+/g, ' ');
      const message = `the solver exited with ${signal ?? `code ${code}`}`;
      this.#fail(new SolverFailure(output === '' ? message : `${message}: ${output}`));
    });
  }

  get isUsable(): boolean {
    return this.#failure === undefined && this.#pending === undefined;
  }

  send(commands: string): Promise<string> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#pending !== undefined) throw new Error('the previous solver request is unanswered');
    return new Promise((resolve, reject) => {
      this.#pending = { resolve, reject };
      this.#child.stdin.write(commands + endRequest);
    });
  }

  /** Like `send`, but stops a solver that uses more CPU time than `allowanceMs`. */
  async sendWithin(commands: string, allowanceMs: number): Promise<string> {
    const reply = this.send(commands);
    const answered = new AbortController();
    void hasStalled(this.#child.pid!, allowanceMs, answered.signal).then((isStalled) => {
      if (isStalled) this.stop(new SolverStall('the solver stalled'));
    });
    try {
      return await reply;
    } finally {
      answered.abort();
    }
  }

  /** Kills the process. Pending and later requests reject with `reason`. */
  stop(reason: Error = new Error('the solver was closed')): void {
    if (this.#failure === undefined) killGroup(this.#child.pid);
    this.#fail(reason);
  }

  #fail(reason: Error): void {
    this.#failure ??= reason;
    this.#pending?.reject(this.#failure);
    this.#pending = undefined;
  }

  #receive(text: string): void {
    if (this.#failure !== undefined) return;
    this.#stdout += text;
    // Look for an error line, because Z3 skips a command that it rejects and still answers the
    // remaining ones.
    const error = errorLine.exec(this.#stdout.slice(-text.length - 4096));
    if (error !== null) {
      this.stop(new SolverFailure(error[0].trim().slice(0, 300)));
    } else if (this.#stdout.length > maxReplyLength) {
      this.stop(new SolverFailure('the reply of the solver is too long'));
    } else if (replyEnd.test(this.#stdout.slice(-64))) {
      this.#pending?.resolve(this.#stdout.replace(replyEnd, '').trim());
      this.#pending = undefined;
      this.#stdout = '';
    }
  }
}
