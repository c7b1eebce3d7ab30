import type { GapKindTable } from './gapKind.ts';

/** The gaps of proofs. */
export const proveGaps = {
  'vacuous-proof': {
    meaning: 'No constants, states or steps were shown to satisfy the hypotheses of a proof.',
    next: 'Correct the assumptions, the initial predicate, the invariant or the guards.',
    isFatal: true,
  },
  'fixed-constant': {
    meaning: 'A proof holds only for the value that the cfg gives a constant.',
    next: 'Remove what keeps the constant fixed, or accept the gap if only that value is used.',
  },
  'not-inductive-elsewhere': {
    meaning:
      'With another value of a fixed constant, the invariant fails from an unreachable state.',
    next: 'Put that value into the cfg to see the counterexample, and add a lemma that excludes it.',
  },
  'undecided-instance': {
    meaning:
      'The solver did not decide whether a proof holds for other values of a fixed constant.',
    next: 'Put such a value into the cfg, and run bisim check or bisim prove.',
    isNote: true,
  },
  'unproved-property': {
    meaning: 'The cfg lists an invariant or a property that the proof does not cover.',
    next: 'Name it with --property or in "properties". Check liveness with bisim check and another cfg.',
  },
  'trivial-property': {
    meaning: 'A property simplifies to TRUE, whatever the state.',
    next: 'Look for a misspelt value or a premise that is always false.',
  },
  'hidden-assumption': {
    meaning:
      'The initial predicate restricts, or an ASSUME fixes, a constant that the proof treats as arbitrary.',
    next: 'State the whole range of the constant in an ASSUME, and remove other restrictions.',
  },
  'action-not-shown-enabled': {
    meaning: 'The solver found no state that enables an action, so it may hide a mistake.',
    next: 'Use smaller constants in the cfg, or raise --rlimit.',
  },
  'cfg-outside-proof': {
    meaning: 'A proof does not cover the model that its cfg describes.',
    next: 'Make the assumptions and overrides agree with the constants that you use.',
  },
} as const satisfies GapKindTable;
