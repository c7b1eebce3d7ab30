/** The JSON report of a replay, with the command that repeats each failure and the files that save it. */
import { randomUUID } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isRunning } from '../binding/loadBinding.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import type { ReplayFailure, ReplayReport } from '../report/schemas/replayReport.ts';
import { hashParts } from '../sources/contentHash.ts';
import { makeFolder } from '../sources/makeFolder.ts';
import { shellWord } from '../sources/shellWord.ts';
import { adapterOf } from './exec/adapterDriver.ts';
import type { ReplayRun } from './replay.ts';
import { replaySettings } from './shards/shard.ts';
import type { ReplaySettings, Shard, ShardFailure } from './shards/shard.ts';

interface ReportOptions extends Pick<ReplayReport, 'source' | 'cached' | 'seconds'> {
  readonly bound: BoundModel;
  readonly settings: ReplaySettings;
  readonly shard: Shard;
  /** The flags that select the traces or the simulated behaviours. */
  readonly traceFlags?: readonly string[];
  /** The directory in which to save failing traces. */
  readonly save?: string | undefined;
}

const uncoveredMax = 100;

export function replayReport(run: ReplayRun, o: ReportOptions): ReplayReport {
  const { bound, settings, shard } = o;
  const { coverage, phases, guided } = run;
  const { graph, facts } = run.target;
  const untested = run.gaps.filter(({ kind }) => kind === 'never-enabled').map(({ text }) => text);
  return {
    schema: 'bisim.replay.1',
    verdict: run.verdict,
    reason: run.reason ?? null,
    binding: bound.binding.name,
    subject: isRunning(bound.binding) ? 'running' : 'pure',
    model: bound.files.name,
    mode: settings.mode,
    seed: settings.seed,
    shard: shard.count > 1 ? `${shard.index + 1}/${shard.count}` : null,
    source: o.source,
    cached: o.cached,
    states: graph?.nodeCount ?? 0,
    edges: graph?.edgeCount ?? 0,
    replayed: coverage?.replayed ?? 0,
    ignored: coverage?.ignoredEdges ?? 0,
    paths: run.paths,
    steps: run.steps,
    ...(phases && { phases: [...phases] }),
    ...(guided && { guided }),
    diverged: run.diverged,
    actions: run.actions.map((each) => ({ ...each, ignored: each.ignored === true })),
    uncovered: coverage?.uncoveredLabels(uncoveredMax) ?? [],
    failures: run.failures.map((failure) => reported(failure, run, o)),
    failureCount: run.failureCount,
    failureCounts: [...run.counts],
    knownBad: [...run.knownBad],
    warnings: [...(facts.warnings ?? []), ...run.warning, ...untested],
    seconds: o.seconds,
  };
}

function reported(found: ShardFailure, run: ReplayRun, o: ReportOptions): ReplayFailure {
  const { failure, trace, steps, foundSteps } = found;
  const { failing: _, node: __, step: ___, alike: ____, error: _____, ...rest } = failure;
  const saved =
    o.save === undefined ? undefined : trace && save(o.save, o.bound.binding.name, trace);
  const flags = saved ? savedFlags(saved, o) : repeatFlags(found, run, o);
  const repeat = [...replayWords(o.bound), ...flags].map(shellWord).join(' ');
  return JSON.parse(JSON.stringify({ ...rest, steps, foundSteps, repeat, saved })) as ReplayFailure;
}

function replayWords({ binding, path, files }: BoundModel): string[] {
  const adapter = adapterOf(binding);
  const exec = adapter === undefined ? [] : ['--exec', adapter.command];
  return ['bisim', 'replay', relativeTo(path), ...exec, '--config', relativeTo(files.cfg)];
}

function savedFlags(path: string, { bound: { binding }, settings }: ReportOptions): string[] {
  const isSeeded = isRunning(binding) && Boolean(binding.deterministic);
  return ['--trace', relativeTo(path), ...(isSeeded ? ['--seed', String(settings.seed)] : [])];
}

function repeatFlags(
  { failure, source = 0 }: ShardFailure,
  { shards }: ReplayRun,
  { settings, shard: given, traceFlags = [] }: ReportOptions,
): string[] {
  const defaults = replaySettings();
  const { depth, coverage, inRow } = settings;
  // Overlapping calls are repeated without the strategies before them.
  const mode = failure.overlap ? 'overlap' : settings.allPhases ? undefined : settings.mode;
  // Guided walks are repeated by the shard that failed, with enough steps instead of a time budget.
  const isGuided = mode === 'guided';
  const shard = isGuided
    ? { index: given.index + source * given.count, count: given.count * shards.length }
    : given;
  const steps = isGuided ? (shards[source]!.steps + 1) * shard.count : settings.steps;
  const walks = isGuided || mode === undefined || mode === 'walk' || mode === 'overlap';
  const words = [...(mode ? ['--mode', mode] : []), ...traceFlags, '--seed', String(settings.seed)];
  if (isGuided || (walks && steps !== defaults.steps)) words.push('--steps', String(steps));
  if (walks && depth !== defaults.depth) words.push('--depth', String(depth));
  if (!settings.offers) words.push('--no-offers');
  if (coverage !== 'edge') words.push('--coverage', coverage);
  if (coverage === 'path') words.push('--in-row', String(inRow));
  if (shard.count > 1) words.push('--shard', `${shard.index + 1}/${shard.count}`);
  return words;
}

export function relativeTo(path: string): string {
  const way = relative(process.cwd(), path);
  return way.startsWith('-') ? `./${way}` : way;
}

/** Writes `BINDING-HASH.itf.json` atomically. One case has one file, whichever process saves it. */
function save(folder: string, binding: string, trace: string): string {
  const name = binding.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
  const path = join(folder, `${name}-${hashParts([trace]).slice(0, 12)}.itf.json`);
  const partial = `${path}.${process.pid}.${randomUUID()}.part`;
  makeFolder(folder);
  try {
    writeFileSync(partial, trace, { flag: 'wx' });
    renameSync(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
  return path;
}
