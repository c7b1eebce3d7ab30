import type { GapKindTable } from './gapKind.ts';

/** The gaps of model checking. */
export const checkGaps = {} as const satisfies GapKindTable;
