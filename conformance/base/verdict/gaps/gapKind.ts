/** The values of `strict` that name a release, oldest first. `true` means the first. */
export const strictVersions = ['0.3', '0.4'] as const;

export type StrictVersion = (typeof strictVersions)[number];

export interface GapKind {
  /** What the id stands for, in the manual's table of gaps. */
  readonly meaning: string;
  /** The next step, unless a gap has a more specific one. */
  readonly next: string;
  readonly isFatal?: true;
  /**
   * The first version of strictness that fails on this gap. Every new kind needs one, or it would fail
   * projects that pass today. An older version suits only a gap that replaces a failure of that release.
   */
  readonly strictSince?: StrictVersion;
  /** The id under which a release reported this gap. A config that accepts that id accepts this one. */
  readonly formerId?: string;
  /** Nothing reports it any more. The row stays, because configs may still accept it. */
  readonly isRetired?: true;
}

export type GapKindTable = Readonly<Record<string, GapKind>>;
