/** A trace spec must match the log that it reads. A design only takes data from its files. */
export const specKinds = ['trace', 'design'] as const;

export type SpecKind = (typeof specKinds)[number];

/** What a spec was checked as. */
export interface CheckedAs {
  readonly kind: SpecKind;
  /** False if the kind is Bisim's guess. */
  readonly isDeclared: boolean;
}
