export interface GapKind {
  /** What the id stands for, in the manual's table of gaps. */
  readonly meaning: string;
  /** The next step, unless a gap has a more specific one. */
  readonly next: string;
  readonly isFatal?: true;
}

export type GapKindTable = Readonly<Record<string, GapKind>>;
