import type { GapKindTable } from './gapKind.ts';

/** The gaps of a harness, which runs a whole system. */
export const harnessGaps = {
  'tour-not-followed': {
    meaning: 'The system left a path through the model early, so its remaining steps were not run.',
    next: 'Read the deviations with --verbose, and make the harness steer the system through them.',
    declaredBy: '`followedMin`',
  },
  'no-tours': {
    meaning: 'A harness has a budget of paths, but its spec directory has no replayed model.',
    next: 'Set "replay": true for a model of the directory in models.json, or set `tours` to 0.',
  },
  'missing-behaviour': {
    meaning: 'A run was not made, because its model failed or its mutant had no counterexample.',
    next: 'Make the model pass and detect its mutants, and run the harness again.',
    isFatal: true,
  },
  'skipped-by-harness': {
    meaning: 'A run of a harness reported that it left something unchecked.',
    next: 'Extend the harness so that it checks these cases, or accept the gap with a reason.',
  },
} as const satisfies GapKindTable;
