import type { GapKindTable } from './gapKind.ts';

/** The gaps of proofs. */
export const proveGaps = {} as const satisfies GapKindTable;
