/**
 * Fills the text fields of the JSON report of `verify` from its problems. Scripts read those
 * fields, so the choice of the problems that end with advice or a command is stable.
 */
import { clusterProblems } from '../../checks/fuzz/fuzzProblems.ts';
import { modelWarningText } from '../../results/model/modelWarning.ts';
import { isError, type Problem } from '../../results/problem.ts';
import type {
  ModelReport,
  MutantReport,
  OtherProblem,
  VerifyReport,
} from '../../results/schemas/verifyReport.ts';
import { mutantName, mutantSentence } from '../../results/verify/labels.ts';
import { isSampled } from '../../results/verify/protocolChecks.ts';
import type { ModelCheck, RunProblem, VerifyRun } from '../../results/verify/verifyRun.ts';
import { adviceLines, problemText, problemTextWithAdvice } from '../text/problemText.ts';
import { proofProblem } from '../text/proofText.ts';

export function verifyJson(run: VerifyRun): VerifyReport {
  const models = run.models.map(modelJson);
  const proofs = run.proofs?.map(({ failures: _, ...proof }) => proof);
  const clusters = run.clusters?.map(({ problems: _, ...cluster }) => cluster);
  const combinations = run.combinations?.map((each) => ({ ...each, problems: errorTexts(each) }));
  const harnesses = run.harnesses?.map((each) => ({ ...each, problems: errorTexts(each) }));
  const races = run.races?.map((each) => ({
    ...each,
    problems: errorTexts(each),
    warnings: each.warnings.map(modelWarningText),
  }));
  const otherProblems = run.problems.map(otherProblemJson);
  const problems = [
    ...[...models, ...(combinations ?? []), ...(harnesses ?? []), ...(races ?? [])].flatMap(
      (check) => check.problems.map((text) => `${check.name}: ${text}`),
    ),
    ...(clusters ?? []).flatMap((cluster) =>
      clusterProblems(cluster).map((each) => `${cluster.name}: ${problemTextWithAdvice(each)}`),
    ),
    ...(proofs ?? []).filter(({ verdict }) => verdict !== 'ok').map(proofProblem),
    ...run.mutants.list.filter((each) => hasOwnProblem(each, run)).map(mutantSentence),
    ...otherProblems.map(({ text }) => text),
  ];
  const facts: Omit<VerifyRun, 'proofs' | 'races' | 'clusters' | 'combinations' | 'harnesses'> =
    run;
  return {
    ...facts,
    models,
    ...(proofs && { proofs }),
    ...(combinations && { combinations }),
    ...(harnesses && { harnesses }),
    ...(races && { races }),
    ...(clusters && { clusters }),
    problems,
    ...(otherProblems.length > 0 && { otherProblems }),
  };
}

/** An error that was thrown while a mutant was judged is a problem of the run instead. */
export function hasOwnProblem(mutant: MutantReport, { problems }: VerifyRun): boolean {
  if (mutant.verdict !== 'survived' && mutant.verdict !== 'error') return false;
  return !problems.some(({ problem }) => problem.subject === mutantName(mutant));
}

const textWithNext = (problem: Problem): string =>
  problemTextWithAdvice({ ...problem, repeat: undefined });

const errorTexts = ({ problems }: { problems: readonly Problem[] }): string[] =>
  problems.filter(isError).map(textWithNext);

function modelJson(check: ModelCheck): ModelReport {
  const { searchFailure: _, warnings, ...model } = check;
  const textOf = (problem: Problem): string => {
    const isSearch = problem.detail?.type === 'search';
    if (isSearch && isSampled(check)) return problemTextWithAdvice({ ...problem, next: [] });
    const isLastCount = model.changedCounts !== undefined && problem === model.problems.at(-1);
    const hasAdvice = isLastCount || (isSearch && problem.kind === 'empty');
    return hasAdvice ? textWithNext(problem) : problemText(problem);
  };
  return {
    ...model,
    problems: model.problems.map(textOf),
    ...(warnings && { warnings: warnings.map(modelWarningText) }),
  };
}

export function otherProblemJson(runProblem: RunProblem): OtherProblem {
  const { problem, specDirectory, isViolation, diagnostic, jsonMessage } = runProblem;
  const { subject, next } = problem;
  const lines = [
    jsonMessage ?? problemText(problem),
    ...(isViolation ? [] : adviceLines({ next })),
  ];
  return {
    text: (subject === undefined ? '' : `${subject}: `) + lines.join('\n'),
    ...(specDirectory !== undefined && { room: specDirectory }),
    ...(isViolation && { isViolation }),
    ...(diagnostic && { diagnostic }),
  };
}
