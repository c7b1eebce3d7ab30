/**
 * The table of case studies. Each study checks one version of a third-party library against a TLA+
 * model, and is expected either to find a known bug or to conform. docs/bisim/case-studies.md lists
 * the same bugs.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ReportedFailure } from '../../conformance/results/schemas/replayReport.ts';

export const npmFolder: string = join(import.meta.dirname, 'npm');

/** A replay of the binding `LIBRARY/BINDING-VERSION.ts` against the model `LIBRARY/MODEL.cfg`. */
export interface Study {
  readonly library: string;
  /** The name on npm, if it differs from `library`. */
  readonly scopedName?: string;
  readonly version: string;
  readonly binding: string;
  readonly model: string;
}

export interface Bug extends Study {
  /**
   * A script that demonstrates the bug without Bisim, by failing an assertion. Its argument names
   * the package.
   */
  readonly script: string;
  /**
   * Must match the result of `symptomOf`, so that an unrelated failure does not count as this bug.
   */
  readonly symptom: RegExp;
  /** A version that conforms to the same model and passes the script. */
  readonly fixed?: string;
}

const mutex = { library: 'async-mutex', binding: 'mutex' };
const semaphore = { library: 'async-mutex', binding: 'semaphore', version: '0.5.0' };
const breaker = { library: 'opossum', binding: 'breaker' };
const fixedWindow = { library: 'p-queue', binding: 'fixed' };
const memo = { library: 'p-memoize', binding: 'memo' };
const lock = { library: 'async-lock', binding: 'lock', version: '1.5.0' };
const queue = { library: 'fastq', binding: 'queue' };
const lockfile = { library: 'proper-lockfile', binding: 'lock', version: '4.1.2' };
const verrou = { library: 'verrou', scopedName: '@verrou/core', version: '0.5.2', model: 'Lease' };
const limiter = { library: 'rate-limiter-flexible', binding: 'postgres', version: '11.7.1' };

export const bugs: readonly Bug[] = [
  {
    library: 'liferaft',
    version: '1.0.0',
    binding: 'vote',
    model: 'Vote',
    script: 'two-leaders.js',
    symptom: /^Ask: .*msgs is \[[^\]]*"yes"/,
  },
  {
    ...lock,
    model: 'Lock',
    script: 'late-finish.js',
    symptom: /^(Acquire|Finish): .*holders is "\w", not absent/,
  },
  {
    ...semaphore,
    model: 'Sem-timeout',
    script: 'timeout.js',
    symptom: /^(Expire|Acquire): value is 1, not 0/,
  },
  {
    ...semaphore,
    model: 'Sem-cancel',
    script: 'cancel.js',
    symptom: /^Cancel: watch is 1, not 0/,
  },
  {
    ...fixedWindow,
    version: '9.3.5',
    model: 'Fixed',
    script: 'cap.js',
    symptom: /^(Add|Tick): .*pending is (3, not 2|2, not 1|1, not 0)/,
  },
  {
    ...fixedWindow,
    version: '9.3.2',
    model: 'Fixed-one',
    script: 'late-start.js',
    symptom: /^(Add|Tick): .*pending is 0, not 1/,
    fixed: '9.3.5',
  },
  {
    ...mutex,
    version: '0.2.4',
    model: 'Sem-mutex',
    script: 'release.js',
    symptom: /^Release: /,
    fixed: '0.5.0',
  },
  {
    ...mutex,
    version: '0.3.2',
    model: 'Sem-mutexwatch',
    script: 'early-unlock.js',
    symptom: /^Release: watch is 0, not 1/,
    fixed: '0.5.0',
  },
  {
    ...breaker,
    version: '4.2.0',
    model: 'Breaker-plain',
    script: 'stuck-open.js',
    symptom: /^Wait: state is "open", not "half"/,
    fixed: '4.2.1',
  },
  {
    ...breaker,
    version: '4.2.1',
    model: 'Breaker',
    script: 'stuck-half-open.js',
    symptom: /^Finish: state is "half", not "closed"/,
    fixed: '9.0.0',
  },
  {
    library: 'cockatiel',
    version: '3.2.1',
    binding: 'bulkhead',
    model: 'Bulkhead',
    script: 'aborted-waiter.js',
    symptom: /^Finish: running is absent/,
    fixed: '4.0.0',
  },
  {
    ...queue,
    version: '1.16.0',
    model: 'Queue-constant',
    script: 'resume.js',
    symptom: /^Resume: .*running is 2, not 1/,
    fixed: '1.20.5',
  },
  {
    library: 'lru-cache',
    version: '11.2.6',
    binding: 'cache',
    model: 'Cache',
    script: 'autopurge.js',
    symptom: /^Tick: size is (1, not 0|2, not [01])/,
    fixed: '11.6.8',
  },
  {
    ...memo,
    version: '6.0.2',
    model: 'Memo',
    script: 'duplicate.js',
    symptom: /^Call: executions is 2, not 1/,
    fixed: '8.0.0',
  },
  {
    ...memo,
    version: '8.0.0',
    model: 'Memo-clear',
    script: 'clear.js',
    symptom: /got\.a is "undefined"/,
    fixed: '9.0.0',
  },
  {
    ...lockfile,
    model: 'Lock',
    script: 'stale.js',
    symptom: /^Acquire: holders is "\w", not absent/,
  },
  {
    library: 'umzug',
    version: '3.8.3',
    binding: 'lock',
    model: 'Lock',
    script: 'two-holders.js',
    symptom: /^Acquire: holders is "\w", not absent/,
  },
  {
    ...verrou,
    binding: 'memory',
    script: 'old-owner.js',
    symptom: /^Release: locked is (TRUE, not FALSE|FALSE, not TRUE)/,
  },
  {
    ...limiter,
    model: 'Limit-block',
    script: 'lost-delete.js',
    symptom: /^(Consume|Delete): remaining is 0, not [12]/,
  },
];

/** The studies that are expected to find no bug, besides the fixed versions above. */
export const conforming: readonly Study[] = [
  { ...lock, model: 'Lock-plain' },
  { ...semaphore, model: 'Sem-plain' },
  { library: 'dataloader', version: '2.2.3', binding: 'loader', model: 'Loader' },
  { ...queue, version: '1.20.5', model: 'Queue' },
  { library: 'generic-pool', version: '3.9.0', binding: 'pool', model: 'Pool' },
  { ...fixedWindow, version: '10.0.0', model: 'Fixed' },
  { library: 'p-queue', version: '9.3.5', binding: 'strict', model: 'Rate' },
  { ...lockfile, model: 'Lock-plain' },
  { ...verrou, binding: 'sqlite' },
  { ...limiter, model: 'Limit' },
];

export function fixedStudy({ library, binding, model, fixed }: Bug): Study | undefined {
  return fixed === undefined ? undefined : { library, binding, model, version: fixed };
}

/** Returns the paths of the binding and the model, relative to `npmFolder`. */
export function filesOf({ library, version, binding, model }: Study): [string, string] {
  return [`${library}/${binding}-${version}.ts`, `${library}/${model}.cfg`];
}

/** The name under which this version is installed: the library's own, or an alias. */
export function packageOf({ library, scopedName = library, version }: Study): string {
  const { dependencies } = JSON.parse(readFileSync(join(npmFolder, 'package.json'), 'utf8')) as {
    dependencies: Record<string, string>;
  };
  if (dependencies[scopedName] === version) return scopedName;
  const alias = `${library}-${version}`;
  if (dependencies[alias] === `npm:${library}@${version}`) return alias;
  throw new Error(`${library} ${version} is not a dependency of the case studies`);
}

/** The failing action and what differs, such as `Wait: state is "open", not "half"`. */
export function symptomOf({ action, kind, differences }: ReportedFailure): string {
  const parts = differences
    .flatMap(({ parts }) => parts)
    .map(({ at, code = 'absent', model = 'absent' }) => {
      return `${at.replace(/ has$/, '')} is ${code}, not ${model}`;
    });
  return `${action ?? kind}: ${parts.join('; ')}`;
}

/** Bugs that a script of their own confirms, but that no study finds. */
export const missedBugs = [{ library: 'cockatiel', script: 'rejected-waiter.js' }] as const;
