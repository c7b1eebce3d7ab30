import type { GapKindTable } from './gapKind.ts';

/** The gaps of replay. */
export const replayGaps = {} as const satisfies GapKindTable;
