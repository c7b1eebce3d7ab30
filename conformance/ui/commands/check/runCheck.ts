/**
 * Implements `bisim check`: converts the flags to options, runs the checks and builds the outcome.
 */
import { dirname, join, relative, resolve } from 'node:path';
import { machine } from '../../../base/limits/machine.ts';
import type { FullCheckOptions } from '../../../checks/modelCheck/checkTypes.ts';
import { distributedSearch } from '../../../checks/modelCheck/distributedSearch.ts';
import { ensureOutputFolder } from '../../../checks/modelCheck/outFolder.ts';
import { savedTraceText } from '../../../checks/saved/savedTrace.ts';
import { readConfiguredChecker } from '../../../project/config/projectSettings.ts';
import { readGapPolicy } from '../../../project/config/readGapPolicy.ts';
import type { SpecFiles } from '../../../project/config/specFiles.ts';
import { translatePlusCal, type TranslatedSpec } from '../../../project/config/translatePlusCal.ts';
import { formatInteger, formatSeconds } from '../../../base/text/quantities.ts';
import { originOf, traceModelOf } from '../../../results/failureOrigin.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import type { ProgressSink } from '../../../report/text/progress.ts';
import type { ReportPage } from '../../../report/views/reportPage.ts';
import type { CheckReport, CheckRun } from '../../../results/schemas/checkReport.ts';
import { sampleFacts } from '../../../report/text/sampleText.ts';
import { secondOpinionText } from '../../../results/model/secondOpinionText.ts';
import { symmetryText } from '../../../results/model/symmetryText.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import { Cache } from '../../../base/cache/cache.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { writeAtomically } from '../../../base/io/writeAtomically.ts';
import { counterexampleTrace } from '../../../tla/spec/counterexampleTrace.ts';
import type { TlcOptions } from '../../../tla/tlc/run.ts';
import { concludeAgain } from '../../../base/verdict/conclude.ts';
import { mergeFindings, type Findings } from '../../../base/verdict/findings.ts';
import type { CheckFlags } from '../check.ts';
import type { CommandEnvironment } from '../command.ts';
import { budgetOfFlags, keptFlags } from './budgetFlags.ts';
import { createChecksProgress } from './checkProgress.ts';
import {
  remarkFields,
  runChecks,
  mostSevereCheck,
  type CompletedCheck,
  type ProvisionalOutput,
} from './checkRun.ts';
import { checkRemarks } from './checkProblems.ts';
import { checkEnding, checkText } from './checkText.ts';
import { defaultMemoryMb, resolveModelFiles, reportCase } from './oneModel.ts';
import { requireHost } from './runWorker.ts';
import type { SearchResult } from '../../../checks/modelCheck/searchResult.ts';
import { note } from '../../../checks/modelCheck/caveats.ts';
import { quoting } from '../../../results/problem.ts';
import { counterexampleOf } from '../../../report/views/problemView.ts';
import { writtenCfg } from '../../../project/config/flagModel/store.ts';
import { cfgStem } from '../../../tla/tlc/cfgText.ts';
import { writtenModule } from '../../../tla/modules/extendedCopy.ts';
import { historyCheckOf } from './historyFlags.ts';
import { historyCoverageLines } from '../../../results/history/coverageText.ts';

const memoryMbMin = 512;
/** One day, so that an unattended search does not run forever. */
const defaultTimeoutSeconds = defaultLimits.searchTimeoutMs / 1_000;

export async function runCheck(
  spec: string,
  flags: CheckFlags,
  context: CommandEnvironment,
  provisional: ProvisionalOutput = { isWhole: false, isShared: false },
): Promise<Outcome> {
  const budget = budgetOfFlags(flags);
  rejectConflictingFlags(flags);
  const cfgPaths = flags.config ?? [undefined];
  const files = await Promise.all(
    cfgPaths.map((cfg) => resolveModelFiles(spec, cfg, flags, context)),
  );
  const folders = [
    dirname(writtenModule(files[0]!.module)),
    ...files.map(({ cfg }) => dirname(writtenCfg(cfg))),
  ];
  const policy = await readGapPolicy(...folders);
  const checker = flags.checker ?? (await readConfiguredChecker(folders)) ?? 'auto';
  const workers = workerCount(flags.workers ?? (budget && 'auto'));
  const concurrency = budget
    ? 1
    : Math.max(1, Math.min(files.length, Math.floor(machine().cores / workers)));
  // A heap grows towards its limit, so a search within a budget gets no more than it needs.
  const neededMb = budget ? Math.max(1_000, 330 * workers) : Infinity;
  const memoryMb =
    flags.memory ?? Math.min(neededMb, Math.max(memoryMbMin, defaultMemoryMb(concurrency)));
  const translated = await translateAlgorithms(files, flags, context.signal);
  const full = toCheckOptions(flags, context, memoryMb);
  const histories = await Promise.all(
    files.map((each) => historyCheckOf(each, flags, context.cwd)),
  );
  const options = translated.files.map((each, index) => ({
    histories: histories[index],
    ...(budget ? { ...full, budget, mode: undefined, output: undefined } : full),
    checker,
    gapPolicy: policy,
    files: each,
    originalFiles: files[index]!,
  }));
  const mode = budget ? 'search' : modeName(flags);
  const { coverage: expressions = false, verbose, save } = flags;
  const { progress: sink, environment, cwd } = context;
  const progress = createChecksProgress({ sink, environment, total: options.length });
  try {
    const settings = { cwd, mode, expressions, verbose, policy, keptFlags: keptFlags(flags) };
    const { completed: checks, unchecked } = await runChecks(options, settings, {
      concurrency,
      progress,
      provisional,
    });
    const isCopy = flags.translate === true && !flags.writeTranslation;
    const isRoot = ({ module }: SpecFiles): boolean =>
      [spec, `${spec}.tla`].some((path) => resolve(cwd, path) === writtenModule(module));
    return buildCheckOutcome(
      files.every(isRoot) ? spec : undefined,
      save === undefined ? checks : await saveCounterexamples(checks, { save, cwd }),
      // Omit the files, so that the report does not offer `bisim explore`, which cannot open a
      // translation that exists only in a temporary copy.
      isCopy ? [] : files.filter(({ name }) => !unchecked.some(({ subject }) => subject === name)),
      {
        claims: [],
        gaps: unchecked,
        isInterrupted: unchecked.length > 0 && context.signal.aborted,
      },
      verbose,
    );
  } finally {
    await translated.remove();
    progress.end();
  }
}

/** Translates the PlusCal algorithms if a flag asks for it. */
function translateAlgorithms(
  files: readonly SpecFiles[],
  { translate, writeTranslation: write = false, allowOverrides, jar }: CheckFlags,
  signal: AbortSignal,
): Promise<TranslatedSpec> {
  if (!translate && !write) return Promise.resolve({ files, remove: () => Promise.resolve() });
  return translatePlusCal(files, {
    write,
    allowOverrides,
    signal,
    ...(jar && { jar: { jar } }),
  });
}

const workerCount = (workers: CheckFlags['workers']): number =>
  workers === 'auto' ? machine().cores : (workers ?? 1);

function modeName({ simulate, dfid, distributed }: CheckFlags): CheckRun['mode'] {
  if (distributed !== undefined) return 'distributed';
  if (simulate !== undefined) return 'simulate';
  return dfid === undefined ? 'check' : 'dfid';
}

function rejectConflictingFlags(flags: CheckFlags): void {
  const { simulate, dfid, workers, checkpoint, recover, config, distributed } = flags;
  const reject = (message: string, advice: string): never => {
    throw new UsageError('flags', message, advice);
  };
  if (simulate && dfid !== undefined)
    reject('--simulate and --dfid are different kinds of search', 'Use only one of them.');
  if (dfid !== undefined && (workers ?? 1) !== 1) {
    reject('TLC searches depth first with one worker only', 'Omit --workers.');
  }
  if (checkpoint !== undefined && recover === undefined) {
    reject('--checkpoint needs a folder to write to', 'Add --recover FOLDER.');
  }
  if (recover !== undefined && (simulate || dfid !== undefined)) {
    reject('only a breadth-first search has checkpoints', 'Omit --recover.');
  }
  const localOnlyFlag = simulate ?? dfid ?? workers ?? recover ?? flags.coverage;
  if (distributed !== undefined && (localOnlyFlag !== undefined || flags.continue)) {
    reject(
      '--distributed runs a breadth-first search with one worker per process',
      'Leave out --workers, --simulate, --dfid, --recover, --continue and --coverage.',
    );
  }
  if (distributed === 0 && flags.host === undefined) {
    reject(
      'remote workers need an address to connect to',
      'Add --host with a name of this machine.',
    );
  }
  if (distributed !== undefined && (config?.length ?? 0) > 1) {
    reject('a distributed search takes one cfg at a time', 'Give --config once.');
  }
  if (recover !== undefined && (config?.length ?? 0) > 1) {
    reject('one folder holds the checkpoints of one cfg', 'Run one cfg at a time.');
  }
}

function toCheckOptions(
  flags: CheckFlags,
  { signal, cwd, environment, progress }: CommandEnvironment,
  memoryMb: number,
): FullCheckOptions {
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
    reach: flags.reach,
    specKind: flags.specKind,
    timeoutMs: (flags.timeout ?? defaultTimeoutSeconds) * 1000,
    ...(flags.workers === undefined ? {} : { workers: workerCount(flags.workers) }),
    ...(flags.liveness === undefined ? {} : { liveness: flags.liveness }),
    ...(flags.continue ? { continueAfter: true } : {}),
    ...(flags.deadlock === undefined ? {} : { deadlock: flags.deadlock }),
    ...(flags.coverage === undefined ? {} : { coverage: flags.coverage }),
    ...(flags.jar === undefined ? {} : { jar: { jar: flags.jar } }),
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
): NonNullable<FullCheckOptions['run']> {
  return distributedSearch({
    workers,
    onStatus: (text) => progress.write(`${text}\n`),
    ...(host === undefined ? {} : { host: requireHost(host) }),
    ...(port === undefined ? {} : { port }),
  });
}

export function buildCheckOutcome(
  /** The root module as the user wrote it, if they did. */
  spec: string | undefined,
  checks: readonly CompletedCheck[],
  files: readonly SpecFiles[] = [],
  /** The findings about the cfgs whose check did not complete. */
  unchecked: Findings = { claims: [], gaps: [] },
  verbose = false,
): Outcome {
  const worst = mostSevereCheck(checks);
  const { run } = worst;
  // The gaps of each run already have the project's reasons for accepting them.
  const findings = checks.map((each) => ({ ...each.result.findings, gaps: each.run.gaps ?? [] }));
  const { exitCode, claims, gaps } = concludeAgain(
    mergeFindings([...findings, unchecked]),
    run.strict,
  );
  const report: CheckReport = {
    schema: 'bisim.check.1',
    ...run,
    exitCode,
    claims,
    gaps,
    ...(checks.length === 1 ? {} : { runs: checks.map((each) => each.run) }),
  };
  const ordered = withFirstFailure(checks, worst);
  const cases = ordered.map((each) =>
    toReportCase(spec ?? each.run.spec, each, files[checks.indexOf(each)]),
  );
  return {
    exitCode,
    report,
    text: ordered.map((each) => checkText(each, verbose)).join('\n'),
    ending: checkEnding(ordered, report, unchecked.gaps),
    cases,
    page: buildPage(checks, cases),
  };
}

/** The failure that decides the exit code precedes any other. */
function withFirstFailure(
  checks: readonly CompletedCheck[],
  worst: CompletedCheck,
): readonly CompletedCheck[] {
  if (worst.failures.length === 0) return checks;
  const first = checks.findIndex(({ failures }) => failures.length > 0);
  return checks.filter((each) => each !== worst).toSpliced(first, 0, worst);
}

function toReportCase(
  spec: string,
  check: CompletedCheck,
  files: SpecFiles | undefined,
): ReportCase {
  const failures = check.failures.map((each) => ({ ...each, origin: files && originOf(files) }));
  return reportCase({ ...check.run, spec }, [...failures, ...checkRemarks(check.result)]);
}

function buildPage(checks: readonly CompletedCheck[], cases: readonly ReportCase[]): ReportPage {
  const models = checks.map(({ run }) => ({
    name: run.cfg,
    kind: run.verdict,
    verdict: run.verdict,
    distinct: run.distinct,
    depth: run.depth,
    seconds: run.seconds,
  }));
  const counterexamples = cases
    .flatMap(({ problems = [] }) => problems)
    .flatMap((problem) => counterexampleOf(problem) ?? []);
  return {
    title: `check ${checks[0]?.run.spec ?? ''}`,
    facts: pageFacts(checks),
    models,
    counterexamples,
    histories: checks.flatMap(({ result }) => result.search.history?.timeline ?? []),
  };
}

function pageFacts(checks: readonly CompletedCheck[]): ReportPage['facts'] {
  const [first] = checks;
  if (first === undefined) return [];
  const { tlc, mode, workers } = first.run;
  const sum = (select: (run: CheckRun) => number): number =>
    checks.reduce((total, { run }) => total + select(run), 0);
  // Two models may share states.
  const states = checks.length === 1 ? 'Distinct states' : 'States, summed over models';
  return [
    ['TLC', tlc.version],
    ...checks
      .filter(({ run }) => run.decidedBy === 'engine' && !run.secondOpinion && !run.foundBy)
      .map(({ run }): [string, string] => [`${run.cfg} checked by`, 'the engine alone']),
    ...checks.flatMap(({ run }): [string, string][] =>
      run.secondOpinion ? [[`The engine on ${run.cfg}`, secondOpinionText(run.secondOpinion)]] : [],
    ),
    ...checks.flatMap(({ run }) =>
      symmetryText(run.symmetry).map((text): [string, string] => [`Symmetry of ${run.cfg}`, text]),
    ),
    ...checks.flatMap(({ run }) => (run.search ? sampleFacts(run.cfg, run.search) : [])),
    ...checks.flatMap(({ run }) =>
      historyCoverageLines(run.historyCoverage).map((text): [string, string] => [
        `Histories of ${run.cfg}`,
        text,
      ]),
    ),
    ['Mode', mode],
    ['Workers', String(workers)],
    [mode === 'search' ? `${states}, at least` : states, formatInteger(sum((run) => run.distinct))],
    ['Generated', formatInteger(sum((run) => run.generated))],
    ['Seconds', formatSeconds(sum((run) => run.seconds))],
  ];
}

/**
 * Saves each counterexample as `<cfg>-<property>`, in ITF and NDJSON, for other tools and for
 * `bisim replay --trace`. A counterexample that is incomplete, or has a value that those formats
 * cannot represent, gets a note instead.
 */
async function saveCounterexamples(
  checks: readonly CompletedCheck[],
  { save, cwd }: { readonly save: string; readonly cwd: string },
): Promise<CompletedCheck[]> {
  const folder = resolve(cwd, save);
  await ensureOutputFolder(folder);
  const updated: CompletedCheck[] = [];
  for (const each of checks) {
    const { run, result } = each;
    const files =
      result.search.verdict === 'violation' ? await writeTraces(each, folder, cwd) : undefined;
    const saved = files?.map((path) => relative(cwd, path)) ?? [];
    const unsavedNote =
      'no counterexample was saved: it is incomplete, or has a value that a trace file cannot represent';
    const notes = files?.length === 0 ? [note(unsavedNote)] : [];
    const noted = { ...result, caveats: [...result.caveats, ...notes] };
    updated.push({ ...each, result: noted, run: { ...run, ...remarkFields(noted), saved } });
  }
  return updated;
}

async function writeTraces(
  { result, run, failures }: CompletedCheck,
  folder: string,
  cwd: string,
): Promise<string[]> {
  const origin = {
    spec: resolve(cwd, run.spec),
    cfg: resolve(cwd, run.cfg),
    flags: run.modelFlags,
    libraries: failures[0]?.origin?.libraries,
  };
  const model = traceModelOf(origin, cwd);
  const { search, parameterNames } = result;
  const violations: Pick<SearchResult, 'kind' | 'property' | 'message' | 'trace' | 'lasso'>[] = [
    search,
    ...search.further,
  ];
  const writtenPaths: string[] = [];
  for (const each of violations) {
    const { property, kind = 'violation', message = kind } = each;
    const trace = isCompleteTrace(each.trace) ? counterexampleTrace(each) : undefined;
    if (trace === undefined) continue;
    const cfg = cfgStem(run.cfg);
    const name = `${cfg}-${property ?? kind}`.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
    const description = `${property ?? kind}: ${quoting(message).summary}`;
    const saved = { trace, parameterNames, model, notes: { description } };
    for (const [extension, text] of [
      ['.itf.json', savedTraceText(saved)],
      ['.ndjson', savedTraceText(saved, 'ndjson')],
    ] as const) {
      const path = join(folder, `${name}${extension}`);
      await writeAtomically(path, text);
      writtenPaths.push(path);
    }
  }
  return writtenPaths;
}

/** A distributed search may lose the first states of a trace. Its first step then has an action. */
const isCompleteTrace = (trace: SearchResult['trace']): boolean => trace?.[0]?.action === undefined;
