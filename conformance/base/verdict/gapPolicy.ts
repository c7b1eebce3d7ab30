/** A project's decision about its gaps: the key `gaps` of its config. */
import { nearNames } from '../text/closestName.ts';
import type { Gap } from './findings.ts';
import { gapKinds, isGapId, type GapKind } from './gapKinds.ts';

export interface GapPolicy {
  /** Makes a run inconclusive if it has a gap that is not accepted. Default: false. */
  readonly strict?: boolean | undefined;
  /**
   * The reason for accepting each gap. A key is an id, or `ID:NAME` for only the gaps with that
   * subject or name.
   */
  readonly accept?: Readonly<Record<string, string>> | undefined;
}

/** The keys of `accept` that match a gap, most specific first. */
export function acceptanceKeys({ id, subject, name, group }: Gap): string[] {
  return [
    ...[name, group, subject].flatMap((each) => (each === undefined ? [] : `${id}:${each}`)),
    id,
  ];
}

/** Says why `key` cannot be a key of `accept`, or returns undefined if it can. */
export function acceptanceProblem(key: string): string | undefined {
  const [id = ''] = key.split(':', 1);
  if (!isGapId(id)) {
    const near = nearNames(id, Object.keys(gapKinds));
    return `there is no gap "${id}"; the nearest ids are ${near.join(', ')}`;
  }
  const kind: GapKind = gapKinds[id];
  return kind.isFatal
    ? `the gap "${id}" is always inconclusive, and cannot be accepted`
    : undefined;
}
