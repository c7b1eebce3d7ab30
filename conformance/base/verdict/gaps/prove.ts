import type { GapKindTable } from './gapKind.ts';

/** The gaps of proofs. */
export const proveGaps = {
  'fixed-constant': {
    class: 'fact',
    meaning:
      'A proof holds only for some values of a constant, such as the one that the cfg gives it.',
    why: 'The invariant could fail for another value.',
    next: 'Rewrite the expression that keeps the constant fixed, or pass --fixed NAME if only that value is used.',
    nextIn: { verify: 'Add the constant to "any" in the proof’s entry in models.json.' },
    details:
      'It is accepted if you chose the scope with --any, --fixed or --finite. If the constant is an integer or a simple set, prove also tries the values or sizes from 1 to 8, except with --suggest. A counterexample there refutes the proof, unless it is known to be unreachable. The gap is also reported if the initial predicate restricts, or an ASSUME fixes, a constant that the proof treats as arbitrary.',
  },
  'unproved-property': {
    class: 'fact',
    meaning: 'A proof leaves out a liveness property of the cfg, or one that you did not choose.',
    why: 'The spec could violate it although the proof succeeds.',
    next: 'Add --property with its name.',
    nextIn: { verify: 'Add its name to "properties" in the proof’s entry in models.json.' },
    details:
      'It is accepted if you chose the properties with --property. It is also accepted for a liveness property, which only bisim check can decide. If you chose none, any other property that is not proved is an unchecked-property.',
  },
  'cfg-outside-proof': {
    class: 'blocking',
    meaning: 'A proof does not cover the model that its cfg describes.',
    why: 'The invariant could fail in the very model that you check and replay.',
    next: 'Make the assumptions and overrides agree with the constants that you use.',
  },
} as const satisfies GapKindTable;
