/** Holds today's result to those of the releases. A difference needs a reason, and the reason must fit. */
import { exitCodes } from '../../../../conformance/base/verdict/exitCodes.ts';
import { releases, resultText, type Release, type Result, type Step } from './format.ts';

export const isSameResult = (a: Result, b: Result): boolean => resultText(a) === resultText(b);

function problemWith(release: Release, released: Step['released'], today: Result) {
  const old = released[release];
  if (old === undefined) return 'has not run this step';
  const { reason } = old;
  if (isSameResult(old, today))
    return reason && `gave today's result (${resultText(today)}), but a difference is declared`;
  const difference = `gave ${resultText(old)}, but today's result is ${resultText(today)}`;
  if (reason === undefined) return `${difference}, and no reason is stated`;
  if (reason.kind === 'refused' && old.exitCode !== exitCodes.usage)
    return `${difference}, and only exit ${exitCodes.usage} is a refusal`;
  const agreesWithAnother = Object.values(released).some((other) => isSameResult(other, today));
  if (reason.kind === 'disagree' && !agreesWithAnother)
    return `${difference}, which no other release gave either`;
  return undefined;
}

export function differencesFromReleases(released: Step['released'], today: Result): string[] {
  return releases.flatMap((release) => {
    const problem = problemWith(release, released, today);
    return problem === undefined ? [] : [`release ${release} ${problem}`];
  });
}
