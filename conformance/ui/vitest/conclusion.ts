/** Applies a project's policy on gaps to the findings of a Vitest test, and shows the gaps. */
import { dirname } from 'node:path';
import { unknownFields } from '../../project/binding/fields.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import { gapsText } from '../../report/text/conclusionText.ts';
import { terminalText } from '../../report/text/terminalText.ts';
import { conclude, type Conclusion } from '../../base/verdict/conclude.ts';
import { gap, type Findings, type Gap } from '../../base/verdict/findings.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';

export const gapPolicyOf = (testFile: string): Promise<GapPolicy> =>
  readGapPolicy(dirname(testFile));

/** Throws unless the findings amount to a pass, whose gaps it prints under `title`. */
export function assertConcluded(title: string, findings: Findings, policy: GapPolicy): Conclusion {
  const conclusion = conclude(findings, policy);
  const gaps = terminalText(gapsText(conclusion));
  if (conclusion.verdict !== 'ok') {
    const violations = findings.claims.flatMap(({ violation }) => violation ?? []);
    const heading = violations[0] ?? `${title} is inconclusive`;
    throw new ConformanceError(`${heading}\n${gaps}`.trimEnd());
  }
  if (gaps !== '') process.stderr.write(`${title}:\n${gaps}`);
  return conclusion;
}

/** Vitest does not check types, so a misspelt option would silently turn a check off. */
export function unknownOptionGaps(owner: string, options: object, known: readonly string[]): Gap[] {
  return unknownFields(owner, options, known).map(({ field, text }) =>
    gap('unknown-setting', text, { name: field }),
  );
}
