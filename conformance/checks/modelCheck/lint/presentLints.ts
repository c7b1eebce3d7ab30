/** Locates the lints of a search, which may be a cached one, in the user's files. */
import type { ModelReport } from '../../../results/schemas/verifyReport.ts';
import {
  escapeControlCharacters,
  locationPrefix,
  type Diagnostic,
} from '../../../base/errors/diagnostic.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { CheckContext, SharedGap, Lint } from '../checkTypes.ts';
import { sharedPremise } from '../sharedGaps.ts';
import { findingText, lintDiagnostic, lintText } from '../warnings.ts';

export interface PresentedLints {
  /** All lints but the premises that are left to other models. */
  readonly lints: readonly Diagnostic[];
  readonly gaps: readonly Gap[];
  readonly sharedGaps: readonly SharedGap[];
  /** The premises of `sharedGaps`, as reports have them. */
  readonly falsePremises: Readonly<NonNullable<ModelReport['falsePremises']>>;
}

export async function presentLints(
  found: readonly Lint[],
  context: CheckContext,
): Promise<PresentedLints> {
  const lints: Diagnostic[] = [];
  const gaps: Gap[] = [];
  const sharedGaps: SharedGap[] = [];
  const falsePremises: NonNullable<ModelReport['falsePremises']> = [];
  for (const lint of found) {
    const diagnostic = lintDiagnostic(lint, context);
    const { file = '', line = 0, column, fix } = diagnostic;
    const place = locationPrefix(diagnostic).replace(/: $/, '');
    const details = {
      ...(lint.property && { name: lint.property }),
      ...(fix !== undefined && { next: escapeControlCharacters(fix) }),
      location: { file, line, column },
    };
    const since = lint.since && { since: lint.since };
    const own = lint.gap && gap(lint.gap, findingText(diagnostic), { ...details, ...since });
    const shared =
      own?.id === 'false-premise' ? await sharedPremise(own, place, context) : undefined;
    if (shared === undefined || shared.models < 2) {
      lints.push(diagnostic);
      if (own) gaps.push(own);
      continue;
    }
    const { models } = shared;
    const message = `this premise in ${lint.property} holds in none of the ${models} models that check it, so its conclusion was never tested`;
    const ofAllModels = { ...diagnostic, message };
    falsePremises.push({ place, models, warning: lintText(ofAllModels) });
    sharedGaps.push({ ...shared, gap: { ...shared.gap, text: findingText(ofAllModels) } });
  }
  return { lints, gaps, sharedGaps, falsePremises };
}
