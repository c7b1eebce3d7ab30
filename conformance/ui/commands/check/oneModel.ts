/**
 * Helpers for the subcommands that check a model: they turn flags into options, and results into
 * report cases and endings.
 */
import { basename } from 'node:path';
import { machine } from '../../../base/limits/machine.ts';
import { checkModel } from '../../../checks/modelCheck/checkModel.ts';
import type { ModelCheckOptions, ModelResult } from '../../../checks/modelCheck/checkTypes.ts';
import { specFiles, type SpecFiles } from '../../../project/config/specFiles.ts';
import { otherThanGaps } from '../../../report/text/tlcOutputText.ts';
import { conclude, type Conclusion } from '../../../base/verdict/conclude.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { Ending, ReportCase } from '../../../report/outcomes/outcome.ts';
import type { BehaviourView } from '../../../report/views/reportPage.ts';
import { toBehaviourView } from '../../../report/views/behaviourView.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import { formatDiagnostic, type Diagnostic } from '../../../base/errors/diagnostic.ts';
import { pathOfModule } from '../../../tla/modules/specClosure.ts';
import { behaviourText } from '../../../report/text/behaviourText.ts';
import { nextStep, violationAdvice } from '../../../results/model/nextStep.ts';
import { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import type { TlcKind, TlcVerdict } from '../../../tla/tlc/result.ts';
import type { CommandEnvironment } from '../command.ts';
import type { GraphFlags } from '../graph.ts';

const megabyte = 2 ** 20;

/** Divides a quarter of the machine's memory among concurrent runs. */
export const defaultMemoryMb = (runs = 1): number =>
  Math.floor(machine().memoryBytes / 4 / megabyte / runs);

type ModelConclusion = Omit<Conclusion, 'verdict'> & {
  readonly verdict: TlcVerdict;
  readonly kind: TlcKind | 'gap' | null;
};

/** The fields that say how a check ended. A failed search keeps the verdict that TLC gave it. */
export function concludeModel(
  { verdict, kind, findings }: Pick<ModelResult, 'verdict' | 'kind' | 'findings'>,
  policy?: GapPolicy,
): ModelConclusion {
  const conclusion = conclude(findings, policy);
  return verdict === 'ok' && conclusion.verdict !== 'ok'
    ? { ...conclusion, verdict: 'unknown', kind: 'gap' }
    : { ...conclusion, verdict, kind };
}

export function resolveModelFiles(
  spec: string,
  cfg: string | undefined,
  { library: libraries = [], community }: Pick<GraphFlags, 'library' | 'community'>,
  cwd: string,
): Promise<SpecFiles> {
  return specFiles({ spec, from: cwd, libraries, community, ...(cfg !== undefined && { cfg }) });
}

export function checkWithFlags(
  files: SpecFiles,
  { timeout, memory, jar, specKind }: Pick<GraphFlags, 'timeout' | 'memory' | 'jar' | 'specKind'>,
  { signal, cwd, environment }: CommandEnvironment,
  options: Partial<ModelCheckOptions>,
): Promise<ModelResult> {
  return checkModel(files, {
    signal,
    cwd,
    environment,
    specKind,
    coverage: false,
    timeoutMs: timeout === undefined ? defaultLimits.longTimeoutMs : timeout * 1000,
    memoryMb: memory ?? defaultMemoryMb(),
    ...(jar !== undefined && { jar: { jar } }),
    ...options,
  });
}

export const counterexampleOf = ({ tlc, parameterNames }: ModelResult): BehaviourView =>
  toBehaviourView(tlc, { parameterNames });

interface ReportSummary {
  readonly spec: string;
  readonly cfg: string;
  readonly verdict: TlcVerdict;
  readonly kind: string | null;
  readonly gaps?: readonly Gap[] | undefined;
  readonly message: string | null;
  readonly seconds: number;
  readonly warnings?: readonly string[] | undefined;
  readonly diagnostics?: readonly Diagnostic[] | undefined;
}

export function reportCase(report: ReportSummary, details: string): ReportCase {
  const { spec, cfg, seconds, diagnostics = [] } = report;
  // Reporters list the gaps as cases of their own.
  const verdict = report.kind === 'gap' ? 'ok' : report.verdict;
  const warnings = otherThanGaps(report.warnings ?? [], report.gaps);
  const message = (verdict === 'error' && diagnostics[0]?.message) || report.message;
  return {
    group: spec,
    name: cfg,
    verdict: verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'error',
    seconds,
    ...(verdict !== 'ok' && { message: message?.split('\n')[0] ?? verdict, details }),
    ...(warnings.length > 0 && { warnings }),
    ...(diagnostics.length > 0 && { diagnostics }),
  };
}

/** Locates a failure, which may be in a module that the spec extends. */
export function errorLocation(spec: string, result: ModelResult): Partial<ReportCase> {
  const { tlc } = result;
  const location = tlc.falseConjunct ?? tlc.rejection?.falseGuards[0] ?? tlc.location;
  const file = location && pathOf(location.file, spec, result);
  return location && file ? { file, line: location.line } : { file: spec };
}

const pathOf = (file: string, spec: string, { model }: ModelResult): string | undefined =>
  pathOfModule(basename(file), spec, { module: model.files.module, files: model.closure });

export const textsOf = (spec: string, result: ModelResult): SpecTexts =>
  new SpecTexts(result.model.files, (path) => pathOf(path, spec, result) ?? path);

/** Quotes the false part of the property or, if that is unknown, the property's definition. */
export function failureText(spec: string, result: ModelResult): string {
  const view = counterexampleOf(result);
  if (view.falseConjunct) {
    const file = pathOf(view.falseConjunct.file, spec, result) ?? view.falseConjunct.file;
    return behaviourText({ ...view, falseConjunct: { ...view.falseConjunct, file } });
  }
  const { property, model } = result;
  const isOverridden = model.cfg.constants.some(({ name }) => name === property);
  const place = property && !isOverridden && textsOf(spec, result).definitionOf(property);
  const reason = place ? `${view.reason}\n${formatDiagnostic(place)}` : view.reason;
  return behaviourText({ ...view, reason });
}

/** `passed` is the summary of a pass. A search that failed has its reason in the text, not in gaps. */
export function modelEnding(report: ReportSummary, result: ModelResult, passed: string): Ending {
  const { cfg, verdict, kind, message } = report;
  if (verdict === 'ok') return { summary: passed };
  if (kind === 'gap') return { summary: `the check of ${cfg} is incomplete` };
  const { diagnostic } = result.tlc;
  const { title } = counterexampleOf(result);
  // A failure that has no title of its own is titled with its kind.
  const reason = title === kind ? (message?.split(/\.?\n|\.(?: |$)/, 1)[0] ?? kind) : title;
  const advice = verdict === 'violation' ? violationAdvice(kind) : nextStep(kind!, message ?? '');
  const next = diagnostic?.fix ?? result.next ?? advice;
  const file = (verdict === 'error' && diagnostic?.file) || cfg;
  return { summary: `${file}: ${reason}`, next, listed: {} };
}
