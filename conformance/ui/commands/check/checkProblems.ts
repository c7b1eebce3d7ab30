/** The failures and the warnings of one cfg of `bisim check`. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { note, problemsAmong } from '../../../checks/modelCheck/caveats.ts';
import { violationAdvice } from '../../../results/model/nextStep.ts';
import type { CheckRun } from '../../../results/schemas/checkReport.ts';
import { isUntranslated } from '../../../tla/modules/pluscal.ts';
import type { ModelResult } from '../../../checks/modelCheck/checkTypes.ts';
import type { Problem } from '../../../results/problem.ts';
import { type SearchProblem, failureAdvice } from '../../../results/model/searchProblem.ts';
import { failuresOf } from './oneModel.ts';

export const isUnconfirmed = ({ secondOpinion }: CheckRun): boolean =>
  secondOpinion?.status === 'unconfirmed';

export function checkFailures(run: CheckRun, result: ModelResult): SearchProblem[] {
  return failuresOf(run.spec, result).map((failure, index) => ({
    ...failure,
    ...(index === 0 && { next: [adviceFor(run, result)] }),
    repeat: run.search?.repeat,
  }));
}

/** The warnings, and then the notes. That a SYMMETRY holds is part of the summary instead. */
export function checkRemarks({ caveats, jar, symmetry }: ModelResult): Problem[] {
  const problems = problemsAmong([...jar.notes.map(note), ...caveats]).filter(
    ({ kind }) => kind !== 'symmetry' || symmetry?.status !== 'holds',
  );
  return [
    ...problems.filter(({ severity }) => severity === 'warning'),
    ...problems.filter(({ severity }) => severity === 'note'),
  ];
}

/**
 * Returns advice on what to do next. For limits it names this command's flags, because the config's
 * settings do not apply here.
 */
function adviceFor(run: CheckRun, result: ModelResult): string {
  const { model, search, caveats } = result;
  const knownAdvice = search.diagnostic?.fix ?? search.next;
  const hasLint = caveats.some(({ problem }) => problem?.kind === 'lint');
  const { kind, spec, profile } = run;
  if (search.verdict === 'violation' && !search.diagnostic?.fix)
    return violationAdvice(search.rejection ? 'rejected' : kind);
  if (kind === 'parse' && search.diagnostic?.fix !== undefined) return search.diagnostic.fix;
  if (kind === 'deadlock' && hasLint && search.diagnostic?.file === undefined)
    return `Start with the warning above, which may be the cause. ${knownAdvice}`;
  if (isUntranslated(readFileSync(model.files.module, 'utf8'))) {
    return `${basename(spec)} holds a PlusCal algorithm that was never translated: add --translate.`;
  }
  const flag = { timeout: '--timeout SECONDS', memory: '--memory MB' }[kind ?? ''];
  const retry = flag === undefined ? 'Run again' : `Raise the limit with ${flag}`;
  if (profile?.variables.some(({ growth }) => growth)) {
    const otherwise = (knownAdvice ?? `${retry}.`).replace(/^./, (first) => first.toLowerCase());
    return `If nothing bounds a growing variable, the model is infinite: add a guard, or a CONSTRAINT to the cfg. Otherwise ${otherwise}`;
  }
  if (knownAdvice !== undefined) return knownAdvice;
  if (kind === 'goal' && run.search)
    return 'Raise the budget, or check that the model can reach the goal.';
  if (isUnconfirmed(run)) return `${retry}, or rely on the engine alone with --checker engine.`;
  return flag === undefined ? failureAdvice(search) : `${retry}, or make the model smaller.`;
}
