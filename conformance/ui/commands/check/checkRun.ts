/** Runs the checks of `bisim check`, and converts each result to the plain data of its report. */
import { relative } from 'node:path';
import { checkModel } from '../../../checks/modelCheck/checkModel.ts';
import type {
  ModelCheckOptions,
  ModelResult,
  SearchOutcome,
} from '../../../checks/modelCheck/checkTypes.ts';
import type { SpecFiles } from '../../../project/config/specFiles.ts';
import { counted, formatInteger, formatSeconds } from '../../../base/text/quantities.ts';
import { withRepeat } from '../../../report/text/sampleText.ts';
import type { TlcTraceStep } from '../../../tla/tlc/result.ts';
import type { CheckRun } from '../../../results/schemas/checkReport.ts';
import { failedInputGap, type Gap } from '../../../base/verdict/findings.ts';
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { ChecksProgress } from './checkProgress.ts';
import { provisionalSections, statusOf } from './checkText.ts';
import { concludeModel } from './oneModel.ts';

export interface RunSettings {
  readonly cwd: string;
  readonly mode: CheckRun['mode'];
  /** Whether the report includes per-expression coverage, which is large. */
  readonly expressions: boolean;
  readonly verbose?: boolean | undefined;
  readonly policy?: GapPolicy;
  /** The flags of the command that repeats a search within a budget. */
  readonly keptFlags?: readonly string[];
}

export function toCheckRun(
  result: ModelResult,
  options: ModelCheckOptions,
  settings: RunSettings,
): CheckRun {
  const { tlc, jar, verdict } = result;
  const { originalFiles = result.model.files } = options;
  const spec = relative(settings.cwd, originalFiles.module);
  const cfg = relative(settings.cwd, originalFiles.cfg);
  // Omit the entry for the initial predicate, which is not an action.
  const actionCoverage = tlc.coverage.filter(({ initial }) => initial === undefined);
  return {
    ...concludeModel(result, settings.policy),
    property: result.property,
    message: tlc.message ?? null,
    location: tlc.location ?? null,
    ...(tlc.diagnostic && { diagnostics: [tlc.diagnostic] }),
    distinct: atLeastZero(tlc.distinct),
    generated: atLeastZero(tlc.generated),
    initial: tlc.initial,
    depth: atLeastZero(tlc.depth),
    queue: atLeastZero(tlc.queue),
    ...(tlc.profile && { profile: tlc.profile }),
    ...(tlc.countsAgeSeconds !== undefined && { countsAgeSeconds: tlc.countsAgeSeconds }),
    trace: result.trace.map(toReportStep),
    ...(tlc.falseConjunct && { falseConjunct: tlc.falseConjunct }),
    ...(tlc.rejection && { rejection: tlc.rejection }),
    ...(tlc.log && { log: tlc.log }),
    ...(result.specKind && { specKind: result.specKind }),
    lasso: tlc.lasso ?? null,
    back: lassoBackStep(result),
    // The violations after the first, which --continue finds.
    further: tlc.further.map(({ property, trace, ...rest }) => ({
      ...rest,
      property: property ?? null,
      trace: trace.map(toReportStep),
    })),
    actions: actionCoverage.map(({ action, location, distinct, generated }) => ({
      action,
      location,
      distinct,
      generated,
    })),
    neverTaken: actionCoverage
      .filter(({ generated }) => generated === 0)
      .map(({ action }) => action),
    expressions: settings.expressions ? [...tlc.expressions] : [],
    prints: [...tlc.prints],
    warnings: [...tlc.warnings],
    notes: [...jar.notes, ...result.notes],
    ...(result.lints.length > 0 && { lints: [...result.lints] }),
    ...(result.symmetry && { symmetry: result.symmetry }),
    jar: jar.path,
    tlc: { version: tlc.version, sha256: jar.sha256, source: jar.source },
    spec,
    cfg,
    workers: tlc.workers ?? options.workers ?? 1,
    mode: settings.mode,
    ...(result.sample && {
      search: withRepeat(result.sample, spec, cfg, settings.keptFlags ?? []),
    }),
    exhaustive: verdict === 'ok' && tlc.queue <= 0 && isExhaustiveSearch(result, settings),
    ...(result.secondOpinion && { secondOpinion: result.secondOpinion }),
    ...(result.goals && { goals: [...result.goals] }),
    decidedBy: result.decidedBy,
    ...(result.foundBy && { foundBy: result.foundBy }),
    cached: result.cached,
    seconds: result.seconds,
  };
}

function isExhaustiveSearch({ model: { cfg } }: ModelResult, { mode }: RunSettings): boolean {
  const constraints = [...cfg.constraints, ...cfg.actionConstraints];
  return (mode === 'check' || mode === 'distributed') && constraints.length === 0;
}

function toReportCall(step: Omit<TlcTraceStep, 'state'>): NonNullable<CheckRun['back']> {
  const { action = 'Init', args, handler } = step;
  return {
    action,
    ...(args && { args: [...args] }),
    ...(handler && { handler: { ...handler, args: [...handler.args] } }),
  };
}

const toReportStep = (step: TlcTraceStep): CheckRun['trace'][number] => ({
  ...toReportCall(step),
  state: step.state,
});

/** Returns the step that closes the loop of a liveness counterexample, or null. */
function lassoBackStep({ tlc: { back } }: ModelResult): CheckRun['back'] {
  return back?.action === undefined ? null : toReportCall(back);
}

const atLeastZero = (count: number): number => Math.max(0, count);

function announcement({ tlc, notes = [] }: SearchOutcome): string {
  const { verdict, kind, distinct, seconds, property, trace = [] } = tlc;
  if (verdict === 'ok') {
    const pass = `the engine finds no violation in ${formatInteger(distinct)} distinct states (${formatSeconds(seconds)} s)`;
    return [pass, ...notes, 'TLC follows'].join('; ');
  }
  const finding =
    kind === 'deadlock'
      ? 'a deadlock'
      : `${property || (kind === 'assume' ? 'an ASSUME' : 'an assertion')} violated`;
  return `the engine finds ${finding} after ${counted(trace.length, 'state')}; TLC follows`;
}

export interface CompletedCheck {
  readonly run: CheckRun;
  readonly result: ModelResult;
  /** The sections of the provisional report that precede this one in the same output. */
  readonly shown?: readonly string[];
}

/** How the engine's result is shown while TLC confirms it. */
export interface ProvisionalOutput {
  /** Whether its one line is followed by the whole report. */
  readonly isWhole: boolean;
  /** Whether the final report goes to the same place, and so need not repeat it. */
  readonly isShared: boolean;
  /** Default: among the progress. */
  readonly print?: (text: string) => void;
}

/**
 * Checks one spec under several cfgs in parallel. An error is thrown only after all runs have
 * finished, and becomes a gap (`unchecked`) if it would hide a violation.
 */
export async function runChecks(
  checks: readonly (ModelCheckOptions & { readonly files: SpecFiles })[],
  settings: RunSettings,
  scheduling: {
    concurrency: number;
    progress: ChecksProgress;
    provisional: ProvisionalOutput;
  },
): Promise<{ completed: readonly CompletedCheck[]; unchecked: readonly Gap[] }> {
  const completed: CompletedCheck[] = [];
  const errors: unknown[] = [];
  const unchecked: Gap[] = [];
  const { verbose } = settings;
  let nextIndex = 0;
  const runWorker = async (): Promise<void> => {
    for (let index = nextIndex++; index < checks.length; index = nextIndex++) {
      const options = checks[index]!;
      const progress = scheduling.progress.start(options.files.name);
      const { isWhole, isShared, print } = scheduling.provisional;
      const show = (text: string): void =>
        print ? print(`${options.files.name}: ${text}\n`) : progress.note(text);
      let shown: string[] = [];
      const onProvisional = (result: ModelResult): void => {
        shown = provisionalSections(toCheckRun(result, options, settings), result, verbose);
        if (shown.length > 0) show(['provisional report of the engine', ...shown, ''].join('\n'));
      };
      let status = 'error';
      try {
        const result = await checkModel(options.files, {
          ...options,
          onProgress: (p) => progress.report(p),
          onEngineResult: (outcome) => {
            progress.handOver(outcome.tlc.verdict === 'ok' ? outcome.tlc.distinct : undefined);
            show(announcement(outcome));
          },
          ...(isWhole && { onProvisional }),
        });
        const run = toCheckRun(result, options, settings);
        completed[index] = { result, run, ...(isShared && { shown }) };
        status = statusOf(run);
      } catch (error) {
        errors.push(error);
        const { files, signal } = options;
        unchecked.push(failedInputGap(files.name, signal?.aborted ? signal.reason : error));
      }
      progress.end(status);
    }
  };
  await Promise.all(
    Array.from({ length: Math.min(scheduling.concurrency, checks.length) }, runWorker),
  );
  if (errors.length > 0 && !completed.some(({ run }) => run.verdict === 'violation'))
    throw errors[0];
  return { completed: Object.values(completed), unchecked };
}

const verdictsBySeverity: readonly CheckRun['verdict'][] = ['ok', 'unknown', 'error', 'violation'];

/**
 * Returns the run with the most severe verdict. A violation ranks highest, because it is certain
 * whatever the other runs found.
 */
export function mostSevereCheck(runs: readonly CompletedCheck[]): CompletedCheck {
  return runs.reduce((mostSevere, run) =>
    verdictsBySeverity.indexOf(run.run.verdict) > verdictsBySeverity.indexOf(mostSevere.run.verdict)
      ? run
      : mostSevere,
  );
}
