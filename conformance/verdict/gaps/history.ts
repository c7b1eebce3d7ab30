import type { GapKindTable } from './gapKind.ts';

/** The gaps of client histories. */
export const historyGaps = {} as const satisfies GapKindTable;
