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
  'no-tours': {
    class: 'fact',
    meaning: 'A harness has a budget of paths, but its spec directory has no replayed model.',
    why: 'A bug that needs a rare order of steps may not show in random runs.',
    next: 'Set "replay": true for a model in models.json. If random runs suffice, set `tours: 0` in each budget of the harness.',
  },
  'missing-behaviour': {
    class: 'fatal',
    meaning: 'A run was not made, because its model failed or its mutant had no counterexample.',
    why: 'A bug that the system shows only on that path would pass.',
    next: 'Run bisim verify without --only, and correct the model or the mutant that it reports.',
  },
  'skipped-by-harness': {
    class: 'fact',
    meaning: 'A run of a harness reported that it left something unchecked.',
    why: 'A bug in the skipped cases would pass.',
    next: 'Make the harness check these cases, so that its runs no longer count them in `skipped`.',
  },
} as const satisfies GapKindTable;
