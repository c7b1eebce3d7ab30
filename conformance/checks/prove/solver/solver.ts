import type { SendCommands } from '../../../tla/smt/translation.ts';
import { findSolver, type SolverChoice, type SolverProgram } from './findSolver.ts';
import { resetRequest } from './protocol.ts';
import { SolverFailure, SolverProcess } from './solverProcess.ts';
import { allowanceMs } from './stall.ts';
import { preamble, type Settings } from './strategies.ts';

export type Answer = 'sat' | 'unsat' | 'unknown';

export const isAnswer = (value: unknown): value is Answer =>
  value === 'sat' || value === 'unsat' || value === 'unknown';

export function parseAnswer(reply: string): Answer {
  if (isAnswer(reply)) return reply;
  throw new SolverFailure(`unexpected reply ${JSON.stringify(reply.slice(0, 200))}`);
}

/**
 * A pool of solver processes, started on demand, one for each concurrent session. The caller must
 * close it.
 */
export class Solver {
  readonly program: SolverProgram;
  readonly #signal: AbortSignal | undefined;
  readonly #idle: SolverProcess[] = [];
  readonly #busy = new Set<SolverProcess>();
  #isClosed = false;

  constructor(program: SolverProgram, signal?: AbortSignal) {
    this.program = program;
    this.#signal = signal;
    signal?.addEventListener('abort', this.close);
  }

  /** Runs `work` with an empty solver. `send` rejects with a `SolverFailure` on an error or a stall. */
  async session<T>(settings: Settings, work: (send: SendCommands) => Promise<T>): Promise<T> {
    this.#signal?.throwIfAborted();
    if (this.#isClosed) throw new Error('the solver was closed');
    const { command, args, build } = this.program;
    // Native solvers start quickly, and only a new process resets all their state.
    const isReusable = build === 'wasm';
    const child = this.#idle.pop() ?? new SolverProcess(command, args);
    this.#busy.add(child);
    try {
      await child.send((isReusable ? resetRequest : '') + preamble(this.program, settings));
      let scriptLength = 0;
      return await work((commands) => {
        scriptLength += commands.length;
        return child.sendWithin(commands, allowanceMs(settings, scriptLength));
      });
    } finally {
      this.#busy.delete(child);
      if (isReusable && child.isUsable) this.#idle.push(child);
      else child.stop();
    }
  }

  async check(script: string, settings: Settings): Promise<Answer> {
    return parseAnswer(await this.session(settings, (send) => send(`${script}\n(check-sat)`)));
  }

  /** Kills all processes. Sessions in progress reject, with the signal's reason if it was aborted. */
  readonly close = (): void => {
    this.#isClosed = true;
    this.#signal?.removeEventListener('abort', this.close);
    const reason = this.#signal?.reason as Error | undefined;
    for (const child of [...this.#idle.splice(0), ...this.#busy]) child.stop(reason);
  };
}

export async function openSolver(choice: SolverChoice = {}): Promise<Solver> {
  return new Solver(await findSolver(choice), choice.signal);
}
