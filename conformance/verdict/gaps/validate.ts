import type { GapKindTable } from './gapKind.ts';

/** The gaps of trace validation. */
export const validateGaps = {} as const satisfies GapKindTable;
