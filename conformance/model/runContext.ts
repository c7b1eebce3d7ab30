/** What the parts of a run share, and how one of them says that it could not be done. */

/** What every task of a run shares. Plain data: it crosses from one thread to another. */
export interface RunContext {
  readonly root: string;
  readonly libraries: readonly string[];
  readonly limits: { readonly timeoutMs: number; readonly memoryMb: number };
  readonly seed: number;
  /** Results are kept here; a fresh folder under --no-cache. */
  readonly cache: string;
  /** Transpiled sources of bindings. */
  readonly transpiled: string;
  /** Folders of the run's own, removed at its end. */
  readonly temporary: string;
  /** Absent where there is no Java: recorded graphs are all there is. */
  readonly tlc?: { readonly jar: string; readonly sha256: string; readonly version: string };
  /** Of the toolkit, the lockfile and Node: part of the key of every result of code. */
  readonly surroundings: string;
  /** Small graphs are written to specs/**\/recorded. */
  readonly record: boolean;
  /** False: TLC alone checks models and spec mutants. */
  readonly secondOpinion?: boolean | undefined;
  /** Replaces the default budget of the engine's second opinion. */
  readonly engineTimeoutMs?: number | undefined;
  /** Some reporter shows graphs: small ones are kept whole. */
  readonly pictures?: boolean;
}

/** Why a task could not be done, as a kind that decides the exit code. */
export interface TaskError {
  readonly exit: 'violation' | 'usage' | 'environment' | 'inconclusive';
  readonly what: string;
  readonly message: string;
  readonly next?: string;
  readonly stack?: string;
}

export interface TaskTools {
  readonly signal: AbortSignal;
  /** What the task is doing, for the live line. */
  readonly detail: (text: string) => void;
  /** What the user should see though the run goes on: a damaged cache entry. */
  readonly warn: (text: string) => void;
}
