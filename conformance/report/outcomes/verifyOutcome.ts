/**
 * Converts the result of `bisim verify` to the outcome that every reporter consumes.
 *
 * Invariant: The text, its last line, the cases and the counterexamples start with the same failure.
 */
import type { Drawings, VerifyRun } from '../../results/verify/verifyRun.ts';
import { verifyText, type PageOptions } from '../text/verifyText.ts';
import { titledViews, verifyCounterexamples } from '../views/verifyCounterexamples.ts';
import { verifyPage } from '../views/verifyPage.ts';
import { failuresByCause } from './failuresByCause.ts';
import type { Outcome } from './outcome.ts';
import { verifyCases } from './verifyCases.ts';
import { verifyJson } from './verifyJson.ts';

export function verifyOutcome(
  run: VerifyRun,
  drawings: Drawings,
  options: PageOptions = {},
): Outcome {
  const unordered = verifyCases(run);
  const causes = failuresByCause(unordered, run.claims);
  const failed = causes.flat().map(({ reportCase }) => reportCase);
  const cases = [...failed, ...unordered.filter((each) => !failed.includes(each))];
  const { text, ending } = verifyText(run, { cases, causes }, options);
  const first = causes[0]?.[0]?.error;
  const explored = first && !options.verbose ? titledViews(first)[0]?.title : undefined;
  const counterexamples = verifyCounterexamples(run, first);
  return {
    exitCode: run.exitCode,
    report: verifyJson(run),
    text,
    ending: { ...ending, explored },
    cases,
    page: verifyPage(run, { ...drawings, counterexamples }),
  };
}
