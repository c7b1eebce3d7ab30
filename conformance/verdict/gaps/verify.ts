import type { GapKindTable } from './gapKind.ts';

/** The gaps of a whole project's run. */
export const verifyGaps = {} as const satisfies GapKindTable;
