import type { GapKindTable } from './gapKind.ts';

/** The gaps of mutation testing. */
export const mutateGaps = {} as const satisfies GapKindTable;
