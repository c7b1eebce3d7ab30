import type { GapKindTable } from './gapKind.ts';

/** The gaps of fuzzing a cluster. */
export const fuzzGaps = {} as const satisfies GapKindTable;
