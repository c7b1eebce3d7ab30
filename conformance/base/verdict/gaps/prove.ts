import type { GapKindTable } from './gapKind.ts';

/** The gaps of proofs. */
export const proveGaps = {
  'vacuous-proof': {
    class: 'fatal',
    meaning: 'No constants, states or steps were shown to satisfy the hypotheses of a proof.',
    why: 'Anything follows from contradictory hypotheses, even a false property.',
    next: 'Correct the assumptions, the initial predicate, the invariant or the guards.',
  },
  'fixed-constant': {
    class: 'fact',
    meaning: 'A proof holds only for the value that the cfg gives a constant.',
    why: 'The invariant could fail for another value.',
    next: 'Rewrite the expression that keeps the constant fixed, or pass --fixed NAME if only that value is used.',
    nextIn: { verify: 'Add the constant to "any" in the proof’s entry in models.json.' },
    details:
      'It is accepted if you chose the scope with --any, --fixed or --finite. If the constant is an integer or a simple set, prove also tries the values or sizes from 1 to 8, except with --suggest. A counterexample there refutes the proof, unless it is known to be unreachable.',
  },
  'not-inductive-elsewhere': {
    class: 'fact',
    meaning:
      'With another value of a fixed constant, the invariant fails from an unreachable state.',
    why: 'The proof does not carry over to that value.',
    next: 'Put that value into the cfg to see the counterexample, and add a lemma that excludes it.',
  },
  'undecided-instance': {
    class: 'note',
    meaning:
      'The solver did not decide whether a proof holds for other values of a fixed constant.',
    why: 'The invariant could fail for that value.',
    next: 'Put such a value into the cfg, and run bisim check or bisim prove.',
  },
  'unproved-property': {
    class: 'fact',
    meaning: 'The cfg lists an invariant or a property that the proof does not cover.',
    why: 'The spec could violate it although the proof succeeds.',
    next: 'Add --property with its name.',
    nextIn: { verify: 'Add its name to "properties" in the proof’s entry in models.json.' },
    details:
      'It is accepted if you chose the properties with --property. It is also accepted for a liveness property, which only bisim check can decide.',
  },
  'trivial-property': {
    class: 'fact',
    meaning: 'A property simplifies to TRUE, whatever the state.',
    why: 'It would be proved whatever the actions do.',
    next: 'Look for a misspelt value or a premise that is always false.',
  },
  'hidden-assumption': {
    class: 'fact',
    meaning:
      'The initial predicate restricts, or an ASSUME fixes, a constant that the proof treats as arbitrary.',
    why: 'The invariant could fail for the values that are excluded.',
    next: 'State the whole range of the constant in an ASSUME, and remove other restrictions.',
  },
  'action-not-shown-enabled': {
    class: 'fact',
    meaning: 'The solver found no state that enables an action, so it may hide a mistake.',
    why: 'An action that can never happen preserves every invariant, even if it is wrong.',
    next: 'Use smaller constants in the cfg, or raise --rlimit.',
    nextIn: {
      verify:
        'Use smaller constants in the cfg, or raise "rlimit" in the proof’s entry in models.json.',
    },
  },
  'cfg-outside-proof': {
    class: 'fact',
    meaning: 'A proof does not cover the model that its cfg describes.',
    why: 'The invariant could fail in the very model that you check and replay.',
    next: 'Make the assumptions and overrides agree with the constants that you use.',
  },
} as const satisfies GapKindTable;
