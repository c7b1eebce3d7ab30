/**
 * Helpers for the subcommands that check a model: they turn flags into options, and results into
 * report cases and endings.
 */
import { relative, resolve } from 'node:path';
import { machine } from '../../../base/limits/machine.ts';
import { checkModel } from '../../../checks/modelCheck/checkModel.ts';
import type { ModelCheckOptions, ModelResult } from '../../../checks/modelCheck/checkTypes.ts';
import {
  specFiles,
  type SpecFiles,
  type SpecFilesRequest,
} from '../../../project/config/specFiles.ts';
import { warningText } from '../../../report/text/tlcOutputText.ts';
import { conclude, type Conclusion } from '../../../base/verdict/conclude.ts';
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { Ending, ReportCase } from '../../../report/outcomes/outcome.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import type { TlcKind, TlcVerdict } from '../../../tla/tlc/result.ts';
import type { CommandEnvironment } from '../command.ts';
import type { GraphFlags } from '../graph.ts';
import { modelProblem, modulePath } from '../../../checks/modelCheck/modelProblem.ts';
import type { Problem } from '../../../results/problem.ts';
import type { SearchProblem } from '../../../results/model/searchProblem.ts';
import { modelWarningText } from '../../../results/model/modelWarning.ts';
import type { FailureOrigin } from '../../../results/failureOrigin.ts';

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
  { search, findings }: ModelResult,
  policy?: GapPolicy,
): ModelConclusion {
  const { verdict, kind = null } = search;
  const conclusion = conclude(findings, policy);
  return verdict === 'ok' && conclusion.verdict !== 'ok'
    ? { ...conclusion, verdict: 'unknown', kind: 'gap' }
    : { ...conclusion, verdict, kind };
}

export function specRequest(
  spec: string,
  cfg: string | undefined,
  { library: libraries = [], community }: Pick<GraphFlags, 'library' | 'community'>,
  { cwd, modelFlags }: CommandEnvironment,
): SpecFilesRequest {
  return { spec, from: cwd, libraries, community, modelFlags, ...(cfg !== undefined && { cfg }) };
}

export const resolveModelFiles = (...args: Parameters<typeof specRequest>): Promise<SpecFiles> =>
  specFiles(specRequest(...args));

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

export const textsOf = (spec: string, result: ModelResult): SpecTexts =>
  new SpecTexts(result.model.files, (path) => modulePath(path, spec, result) ?? path);

/** The failure of a search, and then the violations that --continue has found. */
export function failuresOf(
  spec: string,
  result: ModelResult,
  origin?: FailureOrigin,
): SearchProblem[] {
  const { verdict, further } = result.search;
  if (verdict === 'ok') return [];
  const others = further.map((each) =>
    modelProblem(result, { verdict: 'violation', ...each }, spec),
  );
  return [firstFailure(spec, result), ...others].map((problem) => ({
    ...problem,
    origin,
    places: problem.places.map((place) => ({ ...place, file: relative(result.cwd, place.file!) })),
  }));
}

/** Quotes the false part of the property or, if that is unknown, the property's definition. */
function firstFailure(spec: string, result: ModelResult): SearchProblem {
  const { search, model, cwd } = result;
  const { falseConjunct, property } = search;
  if (falseConjunct) {
    const file = modulePath(falseConjunct.file, spec, result) ?? falseConjunct.file;
    return modelProblem(result, { ...search, falseConjunct: { ...falseConjunct, file } }, spec);
  }
  const problem = modelProblem(result, search, spec);
  const isOverridden = model.cfg.constants.some(({ name }) => name === property);
  const definition = property && !isOverridden && textsOf(spec, result).definitionOf(property);
  if (!definition) return problem;
  const { file = spec, line, column } = definition;
  const isLocated = problem.places[0]?.line !== undefined;
  const places = isLocated ? problem.places : [{ file: resolve(cwd, file), line, column }];
  return { ...problem, places, detail: { ...problem.detail, definition } };
}

/** The warnings that are not listed as gaps. */
export const warningLines = (warnings: readonly Problem[]): string =>
  warningText(warnings.filter(({ restatesGap }) => !restatesGap).map(modelWarningText));

interface ReportSummary {
  readonly spec: string;
  readonly cfg: string;
  readonly verdict: TlcVerdict;
  readonly kind: string | null;
  readonly seconds: number;
}

export function reportCase(report: ReportSummary, problems: readonly Problem[]): ReportCase {
  const { spec, cfg, seconds } = report;
  // Reporters list the gaps as cases of their own.
  const verdict = report.kind === 'gap' ? 'ok' : report.verdict;
  return {
    group: spec,
    name: cfg,
    verdict: verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'error',
    seconds,
    file: spec,
    problems,
  };
}

/** `passed` is the summary of a pass. A search that failed has its reason in the text, not in gaps. */
export function modelEnding(
  { cfg, verdict }: ReportSummary,
  failure: SearchProblem | undefined,
  passed: string,
): Ending {
  if (failure === undefined)
    return { summary: verdict === 'ok' ? passed : `the check of ${cfg} is incomplete` };
  const file = (verdict === 'error' && failure.detail.failure.diagnostic?.file) || cfg;
  return { summary: `${file}: ${failure.summary}`, next: failure.next, listed: {} };
}
