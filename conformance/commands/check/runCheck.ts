/**
 * Implements `bisim check`: converts the flags to options, runs the checks and builds the outcome.
 */
import { availableParallelism } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import type { CheckOptions, ModelResult } from '../../check/checkModel.ts';
import { distributedSearch } from '../../check/distributedSearch.ts';
import type { ModelInput } from '../../check/modelInput.ts';
import { outFolder } from '../../check/outFolder.ts';
import { writeItf } from '../../graph/traces/itf.ts';
import { writeNdjsonTrace } from '../../graph/traces/ndjsonTrace.ts';
import type { SpecFiles } from '../../model/specFiles.ts';
import { translated } from '../../model/translated.ts';
import { behaviourText } from '../../report/behaviourText.ts';
import { grouped, seconds } from '../../report/columns.ts';
import { originOf } from '../../report/failureOrigin.ts';
import type { Outcome, ReportCase } from '../../report/outcome.ts';
import type { ProgressSink } from '../../report/progress.ts';
import type { ReportPage, ShownBehaviour } from '../../report/reportPage.ts';
import type { CheckReport, CheckRun } from '../../report/schemas/checkReport.ts';
import { secondOpinionText } from '../../report/secondOpinionText.ts';
import { shownBehaviour } from '../../report/shownBehaviour.ts';
import { defaultLimits } from '../../runtime/limits.ts';
import { Cache } from '../../sources/cache.ts';
import { UsageError } from '../../sources/usageError.ts';
import { writeAtomically } from '../../sources/writeAtomically.ts';
import { counterexampleTrace } from '../../spec/counterexampleTrace.ts';
import type { TlcResult } from '../../tlc/result.ts';
import type { TlcOptions } from '../../tlc/run.ts';
import type { CheckFlags } from '../check.ts';
import type { CommandEnvironment } from '../command.ts';
import { checksProgress } from './checkProgress.ts';
import { runChecks, worst, type Checked } from './checkRun.ts';
import { checkText } from './checkText.ts';
import { counterexampleOf, defaultMemoryMb, filesOf, reportCase } from './oneModel.ts';
import { requireHost } from './runWorker.ts';

const memoryMbMin = 512;
/** One day, so that an unattended search does not run forever. */
const timeoutSecondsDefault = defaultLimits.searchTimeoutMs / 1_000;

export async function runCheck(
  spec: string,
  flags: CheckFlags,
  around: CommandEnvironment,
): Promise<Outcome> {
  refuseTogether(flags);
  const named = flags.config ?? [undefined];
  const files = await Promise.all(named.map((cfg) => filesOf(spec, cfg, flags, around.cwd)));
  const workers = workersOf(flags.workers);
  const sideBySide = Math.max(1, Math.min(files.length, Math.floor(cores() / workers)));
  const memoryMb = flags.memory ?? Math.max(memoryMbMin, defaultMemoryMb(sideBySide));
  const copies = await copiesOf(files, flags, around.signal);
  const options = copies.files.map((each, at) => ({
    ...optionsOf(flags, around, memoryMb),
    files: each,
    named: files[at]!,
  }));
  const mode = modeName(flags);
  const expressions = flags.coverage === true;
  const progress = checksProgress({
    sink: around.progress,
    environment: around.environment,
    total: options.length,
  });
  try {
    const facts = { cwd: around.cwd, mode, expressions };
    const found = await runChecks(options, facts, { sideBySide, progress });
    const { save } = flags;
    return outcomeOf(
      spec,
      save === undefined ? found : await saveCounterexamples(found, { save, cwd: around.cwd }),
      // The explorer cannot open a translation that exists only in a temporary copy.
      flags.translate && !flags.writeTranslation ? [] : files,
    );
  } finally {
    await copies.remove();
    progress.end();
  }
}

/**
 * Returns the files unchanged, or with their PlusCal algorithm translated if the flags request
 * that.
 */
async function copiesOf(
  files: readonly SpecFiles[],
  { translate, writeTranslation: write = false, jar }: CheckFlags,
  signal: AbortSignal,
): Promise<{ files: readonly SpecFiles[]; remove: () => Promise<void> }> {
  const [first, ...others] = files;
  const isAsked = translate === true || write;
  if (!isAsked || first === undefined) return { files, remove: () => Promise.resolve() };
  return translated([first, ...others], { write, signal, ...(jar && { jar: { jar } }) });
}

const cores = (): number => availableParallelism();
const workersOf = (workers: CheckFlags['workers']): number =>
  workers === 'auto' ? cores() : (workers ?? 1);

function modeName({ simulate, dfid, distributed }: CheckFlags): CheckRun['mode'] {
  if (distributed !== undefined) return 'distributed';
  if (simulate !== undefined) return 'simulate';
  return dfid === undefined ? 'check' : 'dfid';
}

function refuseTogether(flags: CheckFlags): void {
  const { simulate, dfid, workers, checkpoint, recover, config, distributed } = flags;
  const refuse = (message: string, next: string): never => {
    throw new UsageError('flags', message, next);
  };
  if (simulate && dfid !== undefined) refuse('--simulate and --dfid are two searches', 'Take one.');
  if (dfid !== undefined && (workers ?? 1) !== 1) {
    refuse('TLC searches depth first with one worker only', 'Leave --workers out.');
  }
  if (checkpoint !== undefined && recover === undefined) {
    refuse('--checkpoint needs a folder to write to', 'Add --recover FOLDER.');
  }
  if (recover !== undefined && (simulate || dfid !== undefined)) {
    refuse('only a breadth-first search has checkpoints', 'Leave --recover out.');
  }
  const local = simulate ?? dfid ?? workers ?? recover ?? flags.coverage;
  if (distributed !== undefined && (local !== undefined || flags.continue)) {
    refuse(
      '--distributed is a breadth-first search by processes of one worker each',
      'Leave out --workers, --simulate, --dfid, --recover, --continue and --coverage.',
    );
  }
  if (distributed === 0 && flags.host === undefined) {
    refuse('remote workers need an address to connect to', 'Add --host with a name of this machine.');
  }
  if (distributed !== undefined && (config?.length ?? 0) > 1) {
    refuse('a distributed search takes one cfg at a time', 'Give --config once.');
  }
  if (recover !== undefined && (config?.length ?? 0) > 1) {
    refuse('one folder holds the checkpoints of one cfg', 'Run one cfg at a time.');
  }
}

function optionsOf(
  flags: CheckFlags,
  { signal, cwd, environment, progress }: CommandEnvironment,
  memoryMb: number,
): CheckOptions {
  const { recover, checkpoint: minutes } = flags;
  const folder = recover === undefined ? undefined : resolve(cwd, recover);
  const mode: TlcOptions['mode'] = flags.simulate
    ? { simulate: flags.simulate }
    : flags.dfid === undefined
      ? 'check'
      : { dfid: flags.dfid };
  return {
    memoryMb,
    mode,
    signal,
    cwd,
    environment,
    allowWrites: flags.allowWrites === true,
    alias: flags.save === undefined,
    timeoutMs: (flags.timeout ?? timeoutSecondsDefault) * 1000,
    ...(flags.workers === undefined ? {} : { workers: workersOf(flags.workers) }),
    ...(flags.liveness === undefined ? {} : { liveness: flags.liveness }),
    ...(flags.continue ? { continueAfter: true } : {}),
    ...(flags.deadlock === undefined ? {} : { deadlock: flags.deadlock }),
    ...(flags.coverage === undefined ? {} : { coverage: flags.coverage }),
    ...(flags.jar === undefined ? {} : { jar: { jar: flags.jar } }),
    secondOpinion: flags.secondOpinion ?? true,
    ...(flags.engineTimeout === undefined ? {} : { engineTimeoutMs: flags.engineTimeout * 1000 }),
    ...(flags.allowOverrides ? { allowOverrides: true } : {}),
    ...(!flags.cache ? {} : { cache: new Cache() }),
    ...(flags.distributed === undefined
      ? {}
      : { run: distributedRun(flags, flags.distributed, progress) }),
    ...(folder === undefined
      ? {}
      : { checkpoints: { folder, ...(minutes === undefined ? {} : { minutes }) } }),
  };
}

function distributedRun(
  { host, port }: CheckFlags,
  workers: number,
  progress: ProgressSink,
): NonNullable<CheckOptions['run']> {
  return distributedSearch({
    workers,
    onNews: (text) => progress.write(`${text}\n`),
    ...(host === undefined ? {} : { host: requireHost(host) }),
    ...(port === undefined ? {} : { port }),
  });
}

export function outcomeOf(
  spec: string,
  all: readonly Checked[],
  files: readonly SpecFiles[] = [],
): Outcome {
  const { run } = worst(all);
  const report: CheckReport = {
    schema: 'bisim.check.1',
    ...run,
    ...(all.length === 1 ? {} : { runs: all.map((each) => each.run) }),
  };
  return {
    exitCode: run.exitCode,
    report,
    text: all.map((each) => checkText(each.run, each.result)).join('\n'),
    cases: all.map((each) => caseOf(spec, each)),
    page: pageOf(all, run.verdict, files),
  };
}

function caseOf(spec: string, { run, result }: Checked): ReportCase {
  const details = run.verdict === 'ok' ? '' : behaviourText(counterexampleOf(result));
  return { ...reportCase({ ...run, spec }, details), ...placeOf(run, result.model) };
}

/**
 * Locates an error, which may be in a module that the spec extends, or in one of TLC's standard
 * modules.
 */
function placeOf({ spec, location }: CheckRun, { closure, files }: ModelInput): Place {
  if (location === null) return { file: spec };
  const { file, line } = location;
  if (file === basename(spec)) return { file: spec, line };
  const path = closure.find((each) => basename(each) === file);
  if (path === undefined) return { file: spec };
  return { file: join(dirname(spec), relative(dirname(resolve(files.module)), path)), line };
}

type Place = Pick<ReportCase, 'file' | 'line'>;

const shownFurther = ({ tlc, parameterNames }: ModelResult): ShownBehaviour[] =>
  tlc.further.map((each) => shownBehaviour({ verdict: 'violation', ...each }, { parameterNames }));

function pageOf(
  all: readonly Checked[],
  verdict: CheckReport['verdict'],
  files: readonly SpecFiles[],
): ReportPage {
  const models = all.map(({ run }) => ({
    name: run.cfg,
    verdict: run.verdict,
    distinct: run.distinct,
    depth: run.depth,
    edges: 0,
    replayed: 0,
    seconds: run.seconds,
  }));
  const counterexamples = all.flatMap(({ run, result }, i) => {
    if (run.verdict === 'ok') return [];
    const origin = files[i] && originOf(files[i]);
    return [counterexampleOf(result), ...shownFurther(result)].map((each) => ({ ...each, origin }));
  });
  return {
    title: `check ${all[0]?.run.spec ?? ''}`,
    verdict,
    facts: factsOf(all),
    models,
    counterexamples,
  };
}

function factsOf(all: readonly Checked[]): ReportPage['facts'] {
  const [first] = all;
  if (first === undefined) return [];
  const { tlc, mode, workers } = first.run;
  const sum = (of: (run: CheckRun) => number): number =>
    all.reduce((total, { run }) => total + of(run), 0);
  return [
    ['TLC', tlc.version],
    ...all
      .filter(({ run }) => run.decidedBy === 'engine')
      .map(({ run }): [string, string] => [`${run.cfg} checked by`, 'the engine alone']),
    ...all.flatMap(({ run }): [string, string][] =>
      run.secondOpinion
        ? [[`Second opinion on ${run.cfg}`, secondOpinionText(run.secondOpinion)]]
        : [],
    ),
    ['Mode', mode],
    ['Workers', String(workers)],
    ['Distinct states', grouped(sum((run) => run.distinct))],
    ['Generated', grouped(sum((run) => run.generated))],
    ['Seconds', seconds(sum((run) => run.seconds))],
  ];
}

/**
 * Saves each counterexample as `<cfg>-<property>`, in ITF and NDJSON, for other tools and for
 * `bisim replay --trace`. A counterexample that is incomplete, or has a value that those formats
 * cannot represent, gets a note instead.
 */
async function saveCounterexamples(
  all: readonly Checked[],
  { save, cwd }: { readonly save: string; readonly cwd: string },
): Promise<Checked[]> {
  const folder = resolve(cwd, save);
  await outFolder(folder);
  const kept: Checked[] = [];
  for (const each of all) {
    const { run, result } = each;
    const files = result.tlc.verdict === 'violation' ? await writeTraces(each, folder) : undefined;
    const saved = files?.map((path) => relative(cwd, path)) ?? [];
    const none = 'no counterexample was saved: it is incomplete, or has a value that a trace file cannot represent';
    const notes = files?.length === 0 ? [...run.notes, none] : run.notes;
    kept.push({ result, run: { ...run, notes, saved } });
  }
  return kept;
}

async function writeTraces({ result, run }: Checked, folder: string): Promise<string[]> {
  const { tlc, parameterNames } = result;
  const found: Pick<TlcResult, 'kind' | 'property' | 'message' | 'trace' | 'lasso'>[] = [
    tlc,
    ...tlc.further,
  ];
  const written: string[] = [];
  for (const each of found) {
    const { property, kind = 'violation', message = kind } = each;
    const trace = isWhole(each.trace) ? counterexampleTrace(each) : undefined;
    if (trace === undefined) continue;
    const cfg = basename(run.cfg, '.cfg');
    const name = `${cfg}-${property ?? kind}`.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
    const description = `${property ?? kind}: ${message.split('\n')[0]}`;
    const facts = { source: run.spec, cfg: run.cfg, description };
    const { loop } = trace;
    const o = { parameterNames, facts, ...(loop === undefined ? {} : { loop }) };
    for (const [end, text] of [
      ['.itf.json', writeItf(trace, o)],
      ['.ndjson', writeNdjsonTrace(trace, o)],
    ] as const) {
      const path = join(folder, `${name}${end}`);
      await writeAtomically(path, text);
      written.push(path);
    }
  }
  return written;
}

/** A distributed search may lose the first states of a trace. Its first step then has an action. */
const isWhole = (trace: TlcResult['trace']): boolean => trace?.[0]?.action === undefined;
