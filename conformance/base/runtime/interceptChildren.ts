/** Lets a guard refuse or change each process and thread that this thread starts. */
import childProcess, { type ChildProcess } from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import workerThreads, { type Worker, type WorkerOptions } from 'node:worker_threads';
import { nodeBinding } from './nodeBinding.ts';
import { wrapMethod } from './wrapMethod.ts';

export interface ChildRequest {
  /** The program and its arguments. Empty for a thread. */
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly directory: string;
  readonly input: string;
}

/** A child that is running, or the result of one that has ended. */
type Started = ChildProcess | Worker | { readonly status: number | null };
interface Changes extends Partial<Pick<ChildRequest, 'args' | 'env'>> {
  /** A thread gets `args` as flags of Node, and then inherits none. It gets these too, unless it has its own. */
  readonly defaultFlags?: readonly string[];
}

/** Starts the child, by default as requested. A thread that shares its environment keeps it. */
export type Start = (changes?: Changes) => Started;
/** Calls `start` once, or throws. */
type Launcher = (request: ChildRequest, start: Start) => void;

/** What Node makes of the arguments of any function that starts a process. */
interface SpawnOptions {
  readonly args: string[];
  readonly envPairs?: string[];
  readonly cwd?: string;
  readonly input?: string | Buffer;
}

/**
 * The exports of `node:child_process` all end in the method `spawn` of one of these objects. A patch of
 * the exports themselves would miss code that has imported them earlier.
 */
const spawners = (): object[] => [childProcess.ChildProcess.prototype, nodeBinding('spawn_sync')];

function interceptProcesses(spawner: object, launch: Launcher): void {
  wrapMethod(spawner, 'spawn', (self, [given], spawn) => {
    const options = given as SpawnOptions;
    const entries = (options.envPairs ?? []).map((pair) => pair.split(/(?<!^)=(.*)/s, 2));
    const request: ChildRequest = {
      args: options.args.map(String),
      env: Object.fromEntries(entries) as NodeJS.ProcessEnv,
      directory: options.cwd || '.',
      input: String(options.input ?? ''),
    };
    let result: unknown;
    launch(request, ({ args = request.args, env = request.env } = {}) => {
      const envPairs = Object.entries(env).map((entry) => entry.join('='));
      result = spawn({ ...options, args, envPairs });
      return self instanceof childProcess.ChildProcess ? self : (result as Started);
    });
    return result;
  });
}

function interceptThreads(launch: Launcher): void {
  workerThreads.Worker = new Proxy(workerThreads.Worker, {
    construct(target, [file, options]: [string, WorkerOptions?], newTarget) {
      const isShared = typeof options?.env === 'symbol';
      const env = typeof options?.env === 'object' ? options.env : process.env;
      let worker: Worker | undefined;
      launch({ args: [], env, directory: '.', input: '' }, (changes = {}) => {
        const { args = [], defaultFlags = [] } = changes;
        const settings = { ...options };
        if (args.length > 0) settings.execArgv = [...args, ...(options?.execArgv ?? defaultFlags)];
        if (changes.env !== undefined && !isShared) settings.env = changes.env;
        return (worker = Reflect.construct(target, [file, settings], newTarget) as Worker);
      });
      return worker!;
    },
  });
  syncBuiltinESMExports();
}

export function interceptChildren(launch: Launcher): void {
  for (const spawner of spawners()) interceptProcesses(spawner, launch);
  interceptThreads(launch);
}
