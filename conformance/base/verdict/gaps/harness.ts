import type { GapKindTable } from './gapKind.ts';

/** The gaps of a harness, which runs a whole system. */
export const harnessGaps = {
  'tour-not-followed': {
    class: 'scope',
    meaning: 'The system left a path through the model early, so its remaining steps were not run.',
    why: 'A bug in the remaining steps of that path would pass.',
    next: "Make the harness's `follow` take the steps that bisim verify --verbose lists.",
    declaredBy: '`followedMin`',
  },
  'skipped-by-harness': {
    class: 'fact',
    meaning: 'A run of a harness reported that it left something unchecked.',
    why: 'A bug in the skipped cases would pass.',
    next: 'Make the harness check these cases, so that its runs no longer count them in `skipped`.',
  },
} as const satisfies GapKindTable;
