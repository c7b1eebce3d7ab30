/**
 * Confines the processes and threads that the code starts. Each runs as `childPlan.ts` decides, and one
 * that runs Node also loads `childGuard.ts`. That reports a refusal in a file, because the code may ignore
 * its child's exit code and output.
 */
import childProcess from 'node:child_process';
import type { EventEmitter } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import workerThreads, { type WorkerOptions } from 'node:worker_threads';
import { resolveWorkerPath } from '../../installation/bundle.ts';
import { usageError } from '../errors.ts';
import { callerLine } from '../refusal.ts';
import type { ScratchAddress } from './childEnvironment.ts';
import { childAdvice, planChild } from './childPlan.ts';
import type { ChildPlan, ChildRequest, ChildRights } from './childPlan.ts';
import { wrapMethod } from './wrapMethod.ts';

/** The part of a run that starts a child. */
export interface Parent extends ChildRights {
  fail(error: Error): void;
  /** `child` is a phrase such as "the child process started at migrate.ts:4". */
  noteChild(child: string): void;
}

/** A child is left alone if this returns undefined. */
type ParentFinder = (args: ChildRequest['args']) => Parent | undefined;

/** The value of `orderVariable`. The password stays out of the files. */
export interface ChildOrder extends Pick<ChildRights, 'mayRead'> {
  readonly address: ScratchAddress | undefined;
  readonly factsFile: string;
  readonly reportFile: string;
}

export const orderVariable = 'BISIM_POSTGRES_GUARD';

/** A child that is running, or the exit code of one that has ended. */
type Started = EventEmitter | { readonly status: number | null };
type Start = (child: Pick<ChildPlan, 'args' | 'env'>) => Started;

/** The exit code of psql if the server has rejected the text of `-c`. */
const rejectedSqlCode = 1;

/** For each running child, a function that reads its report and removes its files. */
const running = new Map<() => void, Parent>();

/** A child that outlives its run can no longer report, but stays confined. */
export function collectReports(isEnded: (parent: Parent) => boolean): void {
  for (const [collect, parent] of running) if (isEnded(parent)) collect();
}

function planOrFail(request: ChildRequest, parent: Parent, child: string): ChildPlan {
  try {
    return planChild(request, parent, child);
  } catch (error) {
    parent.fail(error as Error);
    throw error;
  }
}

function launch(parent: Parent, kind: string, request: ChildRequest, start: Start): void {
  const child = `the ${kind} started at ${callerLine()}`;
  const plan = planOrFail(request, parent, child);
  if (!plan.isHarmless) parent.noteChild(child);
  const folder = mkdtempSync(join(tmpdir(), 'bisim-child-'));
  const order: ChildOrder = {
    address: parent.target?.address,
    mayRead: parent.mayRead,
    factsFile: join(folder, 'facts.json'),
    reportFile: join(folder, 'refusals.jsonl'),
  };
  if (parent.target) writeFileSync(order.factsFile, JSON.stringify(parent.target.facts));
  const collect = (exitCode?: number | null): void => {
    running.delete(collect);
    const report = existsSync(order.reportFile) ? readFileSync(order.reportFile, 'utf8') : '';
    rmSync(folder, { recursive: true, force: true });
    if (plan.isJudgedByExitCode && exitCode === rejectedSqlCode) {
      const problem = `${child} may only read its database, and the server rejected its SQL`;
      parent.fail(usageError(problem, childAdvice));
    }
    if (report === '') return;
    const [message, next] = JSON.parse(report.split('\n')[0]!) as [string, string];
    parent.fail(usageError(`in ${child}, ${message}`, next));
  };
  const guard = pathToFileURL(resolveWorkerPath('./childGuard.js', import.meta.url));
  const env = {
    ...plan.env,
    NODE_OPTIONS: `--import=${guard.href} ${plan.env['NODE_OPTIONS'] ?? ''}`,
    [orderVariable]: JSON.stringify(order),
  };
  let started: Started = { status: null };
  try {
    started = start({ args: plan.args, env });
  } finally {
    if ('status' in started) collect(started.status);
  }
  if ('status' in started) return;
  running.set(collect, parent);
  started.prependOnceListener('exit', collect);
}

/** What Node makes of the arguments of any function that starts a process. */
interface SpawnOptions {
  readonly args: string[];
  readonly envPairs: string[];
  readonly cwd?: string;
  readonly input?: string | Buffer;
}

/**
 * The exports of `node:child_process` all end in the method `spawn` of one of these objects. A patch of
 * the exports themselves would miss code that has imported them earlier.
 */
function spawners(): object[] {
  const internals = process as NodeJS.Process & { binding(name: string): object };
  const { noDeprecation } = process;
  // Under --pending-deprecation, Node would warn the user of our call.
  Reflect.set(process, 'noDeprecation', true);
  try {
    return [childProcess.ChildProcess.prototype, internals.binding('spawn_sync')];
  } finally {
    Reflect.set(process, 'noDeprecation', noDeprecation);
  }
}

function interceptProcesses(spawner: object, findParent: ParentFinder): void {
  wrapMethod<object>(spawner, 'spawn', (original) => {
    return function (given) {
      const options = given as SpawnOptions;
      const parent = findParent(options.args.map(String));
      if (parent === undefined) return original.call(this, given);
      const entries = options.envPairs.map((pair) => pair.split(/(?<!^)=(.*)/s, 2));
      const request: ChildRequest = {
        args: options.args.map(String),
        env: Object.fromEntries(entries) as NodeJS.ProcessEnv,
        directory: options.cwd || '.',
        input: String(options.input ?? ''),
      };
      let result: unknown;
      const start: Start = ({ args, env }) => {
        const envPairs = Object.entries(env).map((entry) => entry.join('='));
        result = original.call(this, { ...options, args, envPairs });
        return this instanceof childProcess.ChildProcess ? this : (result as Started);
      };
      launch(parent, 'child process', request, start);
      return result;
    };
  });
}

function interceptThreads(findParent: ParentFinder): void {
  const guarded = new Proxy(workerThreads.Worker, {
    construct(target, [file, options]: [string, WorkerOptions?], newTarget) {
      const create = (settings?: WorkerOptions): EventEmitter =>
        Reflect.construct(target, [file, settings], newTarget) as EventEmitter;
      const parent = findParent([]);
      if (parent === undefined) return create(options);
      const env = options?.env ?? process.env;
      // A shared environment cannot be changed for one thread.
      if (typeof env === 'symbol') {
        parent.noteChild(`the thread started at ${callerLine()}`);
        return create(options);
      }
      const request = { args: [], env, directory: '.', input: '' };
      let worker: EventEmitter | undefined;
      launch(parent, 'thread', request, (plan) => {
        worker = create({ ...options, env: plan.env });
        return worker;
      });
      return worker!;
    },
  });
  workerThreads.Worker = guarded;
  syncBuiltinESMExports();
}

export function interceptChildren(findParent: ParentFinder): void {
  for (const spawner of spawners()) interceptProcesses(spawner, findParent);
  interceptThreads(findParent);
}
