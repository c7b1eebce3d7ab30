/**
 * The context that the tasks of a Bisim run share, and the form in which a task reports an error.
 */
import type { BaselineUpdate } from '../../base/verdict/baseline.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Diagnostic } from '../../base/errors/diagnostic.ts';

/**
 * The settings shared by all tasks of a run. It must be plain data, because it is sent to worker
 * threads.
 */
export interface RunContext {
  readonly root: string;
  readonly libraries: readonly string[];
  readonly limits: { readonly timeoutMs: number; readonly memoryMb: number };
  readonly seed: number;
  /** The value of `--seed`, which a command that repeats a check needs too. */
  readonly flaggedSeed?: number | undefined;
  /** The folder of the result cache. With --no-cache, it is a new, empty folder. */
  readonly cache: string;
  /** The cache folder for the transpiled sources of bindings. */
  readonly transpiled: string;
  /** The run's temporary folder, which is removed when the run ends. */
  readonly temporary: string;
  /** Absent if Java is unavailable, in which case only recorded graphs can be used. */
  readonly tlc?: { readonly jar: string; readonly sha256: string; readonly version: string };
  /** Whether to write small graphs to specs/**\/recorded. */
  readonly record: boolean;
  /** Which model checkers run. Default: both. */
  readonly checker?: 'engine' | 'tlc' | 'both' | 'auto' | undefined;
  /** The project's decision about its gaps. */
  readonly gapPolicy?: GapPolicy | undefined;
  readonly baselineUpdate?: BaselineUpdate | undefined;
  /** Whether pure code is searched alone after a divergence. Default: true. */
  readonly consequences?: boolean | undefined;
  /** Whether the graphs of the engine and TLC are compared as a whole even if they are large. */
  readonly comparesGraphs?: boolean;
  /** Replaces the default time limit for the engine's second opinion on TLC's verdict. */
  readonly engineTimeoutMs?: number | undefined;
  /** Whether a reporter draws state graphs, in which case small graphs must be retained in full. */
  readonly pictures?: boolean;
}

/**
 * Why a task failed. `exit` decides the exit code, `what` names the task, and `next` tells the user
 * what to do.
 */
export interface TaskError {
  readonly exit: 'violation' | 'usage' | 'environment' | 'inconclusive';
  readonly what: string;
  readonly message: string;
  /** If the message starts with what `what` already says: the rest of it. */
  readonly reason?: string;
  readonly next?: string;
  readonly stack?: string;
  /** Set for an error in a spec or a cfg. `message` and `next` say the same as text. */
  readonly diagnostic?: Diagnostic;
  /** The `Problem` that `message` summarizes. Tasks lie below results, and only pass it on. */
  readonly problem?: object;
}

export interface TaskTools {
  readonly signal: AbortSignal;
  /** Reports what the task is doing, for the progress line. */
  readonly detail: (text: string) => void;
  /** Reports a problem that does not stop the run, such as a damaged cache entry. */
  readonly warn: (text: string) => void;
}
