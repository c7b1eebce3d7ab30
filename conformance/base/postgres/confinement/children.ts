/**
 * Confines the processes and threads that the code starts. Each gets a `childEnvironment`, and one that
 * runs Node also loads `childGuard.ts`. That reports a refusal in a file, because the code may ignore
 * its child's exit code and output.
 *
 * PGOPTIONS makes the server refuse any other database to programs such as psql. The SQL in the
 * arguments of psql, in its `input` and in the .sql files that they name is checked too.
 */
import childProcess from 'node:child_process';
import type { EventEmitter } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import workerThreads, { type WorkerOptions } from 'node:worker_threads';
import { resolveWorkerPath } from '../../installation/bundle.ts';
import { usageError } from '../errors.ts';
import { callerLine } from '../refusal.ts';
import type { ServerFacts } from '../serverRoles.ts';
import type { StatementCheck } from '../statementCheck.ts';
import { childEnvironment, databaseOf, urlsIn, type ScratchAddress } from './childEnvironment.ts';
import { psqlScripts } from './psqlScripts.ts';
import { targetText, wrap } from './use.ts';

/** The scratch database of a child. */
export interface ChildTarget {
  readonly address: ScratchAddress;
  readonly facts: ServerFacts;
  readonly check: StatementCheck;
}

/** The part of a run that starts a child. */
export interface Parent {
  /** Absent on PGlite, and outside `schema` and the instances. */
  readonly target: ChildTarget | undefined;
  fail(error: Error): void;
  /** `child` is a phrase such as "the child process started at migrate.ts:4". */
  noteChild(child: string): void;
}

/** The value of `orderVariable`. The password stays out of the files. */
export interface ChildOrder {
  readonly address: ScratchAddress | undefined;
  readonly factsFile: string;
  readonly reportFile: string;
}

export const orderVariable = 'BISIM_POSTGRES_GUARD';
export const childAdvice =
  'Start a migration in `schema`, and let it read DATABASE_URL or the PG* variables, which name the scratch database there if `scratchDatabase` has a `url`.';

interface Launch {
  readonly kind: 'child process' | 'thread';
  readonly args: readonly unknown[];
  readonly env?: NodeJS.ProcessEnv | undefined;
  readonly cwd?: string | URL | undefined;
  readonly input?: string | Buffer | undefined;
}

/** For each running child, a function that reads its report and removes its files. */
const running = new Map<() => void, Parent>();

/** A child that outlives its run can no longer report, but stays confined. */
export function collectReports(isEnded: (parent: Parent) => boolean): void {
  for (const [collect, parent] of running) if (isEnded(parent)) collect();
}

function checkArguments(parent: Parent, child: string, args: readonly unknown[]): void {
  const scratch = parent.target?.facts.database;
  // A shell fills in its variables from the new environment.
  const other = urlsIn(args.join(' ')).find(
    (url) => !/\$\{?PGDATABASE/.test(url) && (scratch === undefined || !url.includes(scratch)),
  );
  if (other === undefined) return;
  const error = usageError(
    `${child} has a PostgreSQL URL${targetText({ database: databaseOf(other) })} in its arguments, not that of the scratch database; it was stopped`,
    `${childAdvice} To use a second database on purpose, start the child in a method of a store that you wrap with \`external: true\`.`,
  );
  parent.fail(error);
  throw error;
}

function checkScripts(parent: Parent, scripts: readonly string[]): void {
  for (const script of scripts) {
    const error = parent.target?.check.refusalOf(script)?.(callerLine());
    if (error === undefined) continue;
    parent.fail(error);
    throw error;
  }
}

/** `start` returns the child if that is still running. */
function launch(
  parent: Parent,
  { kind, args, env: given, cwd, input = '' }: Launch,
  start: (env: NodeJS.ProcessEnv) => EventEmitter | undefined,
): void {
  const child = `the ${kind} started at ${callerLine()}`;
  checkArguments(parent, child, args);
  const directory = cwd instanceof URL ? fileURLToPath(cwd) : cwd || '.';
  checkScripts(parent, psqlScripts(args.map(String), directory, String(input)));
  parent.noteChild(child);
  const folder = mkdtempSync(join(tmpdir(), 'bisim-child-'));
  const order: ChildOrder = {
    address: parent.target?.address,
    factsFile: join(folder, 'facts.json'),
    reportFile: join(folder, 'refusals.jsonl'),
  };
  if (parent.target) writeFileSync(order.factsFile, JSON.stringify(parent.target.facts));
  const collect = (): void => {
    running.delete(collect);
    const report = existsSync(order.reportFile) ? readFileSync(order.reportFile, 'utf8') : '';
    rmSync(folder, { recursive: true, force: true });
    if (report === '') return;
    const [message, next] = JSON.parse(report.split('\n')[0]!) as [string, string];
    parent.fail(usageError(`in ${child}, ${message}`, next));
  };
  const env = childEnvironment(given ?? process.env, directory, order.address);
  const guard = pathToFileURL(resolveWorkerPath('./childGuard.js', import.meta.url));
  env['NODE_OPTIONS'] = `--import=${guard.href} ${env['NODE_OPTIONS'] ?? ''}`;
  env[orderVariable] = JSON.stringify(order);
  let started: EventEmitter | undefined;
  try {
    started = start(env);
  } finally {
    if (started === undefined) collect();
  }
  if (started === undefined) return;
  running.set(collect, parent);
  started.prependOnceListener('exit', collect);
}

type ParentFinder = () => Parent | undefined;

/** `spawn`, `exec`, `execFile` and `fork` all end in this method. */
function interceptSpawn(findParent: ParentFinder): void {
  wrap<EventEmitter>(childProcess.ChildProcess.prototype, 'spawn', (original) => {
    return function (given) {
      const parent = findParent();
      if (parent === undefined) return original.call(this, given);
      const options = given as { args: string[]; envPairs: string[]; cwd?: string };
      const entries = options.envPairs.map((pair) => pair.split(/(?<!^)=(.*)/s, 2));
      const env = Object.fromEntries(entries) as NodeJS.ProcessEnv;
      let result: unknown;
      launch(parent, { ...options, kind: 'child process', env }, (confined) => {
        const envPairs = Object.entries(confined).map((entry) => entry.join('='));
        result = original.call(this, { ...options, envPairs });
        return this;
      });
      return result;
    };
  });
}

function interceptSyncSpawn(name: string, findParent: ParentFinder): void {
  wrap(childProcess, name, (original) => (...all) => {
    const parent = findParent();
    if (parent === undefined) return original(...all);
    const [command, ...rest] = all;
    const lists = rest.filter((each) => Array.isArray(each));
    const options = rest.find((each) => each && !Array.isArray(each)) as object | undefined;
    const args = [command, ...lists].flat();
    let result: unknown;
    launch(parent, { ...options, kind: 'child process', args }, (env) => {
      result = original(command, ...lists, { ...options, env });
      return undefined;
    });
    return result;
  });
}

function interceptThreads(findParent: ParentFinder): void {
  workerThreads.Worker = new Proxy(workerThreads.Worker, {
    construct(target, [file, options]: [string, WorkerOptions?], newTarget) {
      const create = (settings?: WorkerOptions): EventEmitter =>
        Reflect.construct(target, [file, settings], newTarget) as EventEmitter;
      const parent = findParent();
      const given = options?.env;
      // A shared environment cannot be changed for one thread.
      if (parent === undefined || typeof given === 'symbol') {
        parent?.noteChild(`the thread started at ${callerLine()}`);
        return create(options);
      }
      let worker: EventEmitter | undefined;
      launch(parent, { kind: 'thread', args: [], env: given }, (env) => {
        worker = create({ ...options, env });
        return worker;
      });
      return worker!;
    },
  });
}

/** A child is left alone if `findParent` returns undefined. */
export function interceptChildren(findParent: ParentFinder): void {
  interceptSpawn(findParent);
  for (const name of ['spawnSync', 'execSync', 'execFileSync'])
    interceptSyncSpawn(name, findParent);
  interceptThreads(findParent);
  syncBuiltinESMExports();
}
