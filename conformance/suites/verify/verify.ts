/**
 * Implements `verify`, which checks every model in the config with TLC, replays it on the code, and
 * tests the checks themselves.
 *
 * Invariant: However the run ends, it leaves no JVM and no temporary directory behind.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { findConfig, loadConfig, type LoadedConfig } from '../../config.ts';
import { ChangedFiles } from '../../project/config/changedFiles.ts';
import type { Project } from '../../project/config/project.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import type { TierSelection } from '../../base/limits/tiers.ts';
import type { Shard } from '../../base/collections/shard.ts';
import { betterSample } from '../../checks/linearize/historyView.ts';
import { checkConfigImport } from '../../base/userCode/guardedImport.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { getJar, type Jar, type JarOptions } from '../../tla/tlc/jar.ts';
import { withPrefetchedJar } from '../../tla/tlc/prefetch.ts';
import { javaForRun } from './javaForRun.ts';
import { keepParser } from '../../tla/tlc/resident/residentParser.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { machine } from '../../base/limits/machine.ts';
import { rejectInvalidOptions } from '../../project/config/libraryOptions.ts';
import { Bail } from './bail.ts';
import { capacityOf } from './capacity.ts';
import { executePlan } from './executePlan.ts';
import { LastPasses } from './lastPasses.ts';
import { loadSelected } from './loadSelected.ts';
import { withMutantsLast } from './mutantsLast.ts';
import { plan } from './plan.ts';
import { selectedSources } from './selectedSources.ts';
import { isComplete, type SelectionOptions } from './selection.ts';
import type { SummaryInput } from './summary.ts';
import type { TaskResult } from './task.ts';
import { readGuardRecord } from './guardRecord.ts';
import { judgeGuards } from './idleGuards.ts';
import { makeVerifyProgress, type VerifyListener } from './verifyProgress.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { baselinePathOf } from '../../base/io/configNames.ts';
import type { BaselineUpdate } from '../../base/verdict/baseline.ts';
import { summarizeWithBaseline } from './baselineRun.ts';
import type { VerifyRun, Drawings } from '../../results/verify/verifyRun.ts';
import { portablePath } from '../../base/io/portablePath.ts';

/** What to verify. Most fields correspond to flags of `bisim verify`. */
export interface VerifyRequest {
  readonly from: string;
  readonly config?: string;
  readonly tier: TierSelection;
  readonly only: readonly string[];
  readonly except?: readonly string[];
  /** Replaces the `seed` of the project's config. */
  readonly seed?: number | undefined;
  /** Whether `tier` also limits the models that `only` selects by name. Default: false. */
  readonly isTierExplicit?: boolean;
  /**
   * Leaves out the checks of code whose files are unchanged since their last pass, and reports them as
   * not run. A run that records or updates the baseline leaves out none. Default: false.
   */
  readonly changed?: boolean | undefined;
  /** Runs only this part of the selected checks. */
  readonly shard?: Shard | undefined;
  /** How many tasks run at once. Replaces the `parallel` of the project's config. */
  readonly parallel?: number | undefined;
  /** Stops at the first failure. The report then lists the tasks that did not finish. Default: false. */
  readonly bail?: boolean | undefined;
  /** After a pure binding diverges, searches the code alone for what it can do. Default: true. */
  readonly consequences?: boolean | undefined;
  /** Replaces the `gaps` of the project's config. */
  readonly gaps?: GapPolicy | undefined;
  /** Set to false to neither read nor write cached results. */
  readonly cache: boolean;
  readonly record: boolean;
  readonly baseline?: BaselineUpdate | undefined;
  readonly checker?: RunContext['checker'];
  readonly engineTimeoutMs?: number | undefined;
  readonly jar?: string;
  readonly signal: AbortSignal;
  /** Collects state graph drawings for the HTML report. */
  readonly pictures: boolean;
  /** Under `--watch`, the mutants wait for all other tasks. */
  readonly isWatched?: boolean | undefined;
}

export interface VerifiedProject {
  readonly run: VerifyRun;
  readonly drawings: Drawings;
  /** Stack traces of errors, which `--debug` prints. */
  readonly stacks: readonly string[];
}

/** Runs all checks in the project configuration, like `bisim verify`. */
export async function verifyProject(
  options: VerifyRequest,
  listener: VerifyListener,
): Promise<VerifiedProject> {
  const startMs = performance.now();
  const loadedSinceMs = Date.now() + 1;
  rejectInvalidOptions('verify', { parallel: options.parallel, seed: options.seed });
  if (options.seed !== undefined && options.baseline !== undefined) {
    const message = 'a baseline records the runs of the config’s seed, so --seed cannot update it';
    throw new UsageError('flags', message, 'Omit --seed, or set `seed` in the config.');
  }
  const transpileCacheFolder = cacheFolder('transpiled');
  const config = findConfig(options.from, options.config);
  const written = await loadConfig(config, transpileCacheFolder);
  const { seed = written.config.seed } = options;
  const loadedConfig = { ...written, config: { ...written.config, seed } };
  const { project, java, jar } = await withJar(loadedConfig, options, async (awaitJar) => {
    const loaded = await loadSelected(loadedConfig, options, transpileCacheFolder);
    const found = await javaForRun(loaded, { ...options, onNotice: listener.notice });
    return { project: loaded, java: found, jar: found && (await awaitJar()) };
  });
  const titles = titlesOf(loadedConfig);
  const recordedGuards = new Map(
    project.directories.flatMap((each) => readGuardRecord(join(project.root, each.specDirectory))),
  );
  const sources = selectedSources(project, config, options);
  const settings = [config, ...(project.settingsFiles ?? [])];
  const changedFiles = new ChangedFiles(sources, settings, loadedSinceMs);
  const temporaryFolder = mkdtempSync(join(tmpdir(), 'bisim-verify-'));
  const releaseParser = keepParser();
  try {
    const context = makeContext(project, {
      options,
      jar,
      temporary: temporaryFolder,
      transpiled: transpileCacheFolder,
    });
    const passes = new LastPasses(project, { ...loadedConfig, path: config }, options, context);
    // A run that rewrites the project's files passes under other settings than it began with.
    const usesPasses = options.cache && !options.record && !options.baseline;
    const unchanged = usesPasses && options.changed ? await passes.findUnchanged() : undefined;
    const request = { ...options, unchangedNames: unchanged?.names };
    const completed = await runAll({ project, titles, options: request }, context, listener);
    checkConfigImport(config);
    const run = await summarizeWithBaseline(baselinePathOf(config), options.baseline, {
      project,
      titles,
      ...completed,
      unchanged,
      guards: await judgeGuards(project, completed.results, recordedGuards, context),
      changedFileGaps: changedFiles.gaps(project.root),
      tier: options.tier,
      environment: {
        java: java?.version ?? null,
        tlc: jar?.version ?? null,
        node: process.versions.node,
      },
      complete: isComplete(options),
      shard: options.shard,
      policy: options.gaps ?? project.gaps,
      interrupted: options.signal.aborted,
      seconds: (performance.now() - startMs) / 1_000,
    });
    await passes.update(run, completed.results, usesPasses);
    listener.concluded(run);
    const errors = completed.results.flatMap((result) => result.errors);
    const drawings = mergeDrawings(completed.results, project);
    return { run, drawings, stacks: errors.flatMap(({ stack }) => stack ?? []) };
  } finally {
    changedFiles.close();
    await releaseParser();
    rmSync(temporaryFolder, { recursive: true, force: true, maxRetries: 3 });
  }
}

function titlesOf({ root, config }: LoadedConfig): ReadonlyMap<string, string> {
  const titles = new Map<string, string>();
  for (const { specs, title } of config.specDirectories) {
    if (title !== undefined) titles.set(portablePath(root, resolve(root, specs)), title);
  }
  return titles;
}

/** Merges the tasks' drawings in the project's order, regardless of which task finished first. */
function mergeDrawings(results: readonly TaskResult[], project: Project): Drawings {
  const projectIndex = ({ models }: TaskResult): number =>
    project.models.findIndex(({ name }) => name === models[0]?.name);
  const sorted = results.toSorted((a, b) => projectIndex(a) - projectIndex(b));
  return {
    graphs: sorted.flatMap(({ drawings }) => drawings?.graphs ?? []),
    histories: sorted.flatMap(({ drawings }) => drawings?.histories ?? []),
    sample: sorted.map(({ drawings }) => drawings?.sample).reduce(betterSample, undefined),
  };
}

/** Downloads TLC during `work`, unless the project has no spec directory and so may not need it. */
function withJar<T>(
  { config }: LoadedConfig,
  { jar, signal }: VerifyRequest,
  work: (awaitJar: () => Promise<Jar>) => Promise<T>,
): Promise<T> {
  const options: JarOptions = jar === undefined ? { signal } : { jar };
  return config.specDirectories.length > 0
    ? withPrefetchedJar(options, work)
    : work(() => getJar(options));
}

interface ContextInputs {
  readonly options: VerifyRequest;
  readonly jar: Jar | undefined;
  readonly temporary: string;
  readonly transpiled: string;
}

function makeContext(project: Project, inputs: ContextInputs): RunContext {
  const { options, jar, temporary: temporaryFolder, transpiled: transpileCacheFolder } = inputs;
  const cache = options.cache ? cacheFolder('results') : join(temporaryFolder, 'results');
  makeFolder(cache);
  const { root, libraries, limits, seed } = project;
  const checker = options.checker ?? project.checker;
  return {
    root,
    libraries,
    limits,
    seed,
    flaggedSeed: options.seed,
    cache,
    transpiled: transpileCacheFolder,
    temporary: temporaryFolder,
    record: options.record,
    // Recorded counts must be those of TLC's own search.
    checker: options.record && checker === 'auto' ? 'both' : checker,
    gapPolicy: options.gaps ?? project.gaps,
    baselineUpdate: options.baseline,
    consequences: options.consequences,
    comparesGraphs: options.tier === 'long' || options.record,
    engineTimeoutMs: options.engineTimeoutMs,
    pictures: options.pictures,
    ...(jar === undefined
      ? {}
      : { tlc: { jar: jar.path, sha256: jar.sha256, version: jar.version } }),
  };
}

async function runAll(
  {
    project,
    titles,
    options,
  }: Pick<SummaryInput, 'project' | 'titles'> & { options: VerifyRequest & SelectionOptions },
  context: RunContext,
  listener: VerifyListener,
): Promise<Pick<SummaryInput, 'results' | 'skipped' | 'omitted' | 'times' | 'bail'>> {
  const usual = plan(project, { ...options, titles, java: context.tlc !== undefined });
  const planned = options.isWatched ? { ...usual, tasks: withMutantsLast(usual.tasks) } : usual;
  const { tasks, skipped, omitted } = planned;
  const bail = options.bail ? new Bail() : undefined;
  const signal = bail ? AbortSignal.any([options.signal, bail.signal]) : options.signal;
  const progress = makeVerifyProgress({ project, titles, planned, options, bail }, listener);
  const capacity = capacityOf(machine(), options.parallel ?? project.parallel);
  try {
    const inputs = { tasks, context, progress, signal, bail };
    const executed = await executePlan(project, capacity, inputs);
    return { ...executed, skipped, omitted, bail: bail?.report(tasks.map(({ task }) => task)) };
  } finally {
    progress.end();
  }
}
