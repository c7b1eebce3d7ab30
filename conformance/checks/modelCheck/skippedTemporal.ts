/**
 * The gap for a temporal property that a partial search does not decide. Such a search evaluates
 * each unconditional `[]P` and `[][A]_v` in the property. If only liveness is left, that is an honest
 * bound. Any other rest could be false in the very states that the search visited, so it blocks.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import { safetyPartsOf } from '../../tla/spec/requirements.ts';
import type { SpecSyntax } from '../../tla/spec/syntax.ts';

export interface PartialSearch {
  /** Completes "… does not check". */
  readonly title: string;
  /** How to have the whole property checked. */
  readonly next: string;
  /** Set for TLC, which treats `[]P` under \A, LET or a call as it treats liveness. */
  readonly skipsScoped?: boolean;
}

/** The list is empty if the search evaluates the whole property. */
export function skippedTemporalGaps(
  name: string,
  { syntax, cfg }: { readonly syntax: SpecSyntax; readonly cfg: Cfg },
  { title, next, skipsScoped }: PartialSearch,
): Gap[] {
  const text = `${title} does not check the temporal part of ${name}`;
  const { required, unsupported, hasLiveness } = safetyPartsOf(syntax, cfg, name);
  const skipped = required.filter(
    ({ kind, nesting }) =>
      nesting === 'conditional' || (nesting === 'scoped' && (skipsScoped || kind === 'initial')),
  );
  if (unsupported.length === 0 && skipped.length === 0)
    return hasLiveness ? [gap('unchecked-liveness', text, { name })] : [];
  return [
    gap('unchecked-property', `${text}, which a finite behaviour may violate`, { name, next }),
  ];
}
