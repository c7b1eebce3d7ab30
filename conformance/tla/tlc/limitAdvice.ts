// Recognizes errors that TLC reports for valid TLA+: its own limits and bugs, and features that
// need a newer TLC.

export const useNewerTlc =
  'download the tla2tools.jar of TLC 1.8 and pass it with --jar FILE (or set TLA2TOOLS_JAR)';

export const javaFailureAdvice =
  'Java or TLC failed; the spec may be correct. Run `bisim doctor`, or try another Java by setting JAVA_HOME.';

const hintsByPattern: readonly (readonly [RegExp, string])[] = [
  [
    /which only Apalache can consider/,
    'List the values instead, as in \\E x \\in S : …, with a finite set S.',
  ],
  [
    /Temporal formula is a tautology/,
    'Either the property is trivially true, or the number of fairness conditions overflowed a counter in TLC (tlaplus/tlaplus#742). Use fewer WF and SF conjuncts.',
  ],
  [
    /maximum supported size in disjunctive normal form/,
    'The temporal formula is too large for TLC. Use fewer WF and SF conjuncts.',
  ],
  [
    /TLC[GS]et\("?(?:config|spec|stats|revision|action|generated|all)\b|argument of TLC[GS]et should be/,
    `TLC 1.7 supports only some arguments of TLCGet and TLCSet. Check the argument, or ${useNewerTlc}.`,
  ],
  [
    /Overflow when computing|can't handle a number this big/,
    'TLC limits integers and set sizes to 32 bits. Use smaller values in the model.',
  ],
  [
    /can't handle real numbers/,
    'TLC does not support real numbers. Use scaled integers in the model.',
  ],
  [
    /set with too many elements|Subset too large|Too many possible next states|behaviors of length up to|Choose can only deal/,
    'The model exceeds a size limit of TLC. Use smaller constants.',
  ],
  [
    /StackOverflowError/,
    'Check that the recursion terminates. If it does, it is too deep for TLC: use smaller constants.',
  ],
  [
    /unbounded (?:CHOOSE|quantifier|\\[AE])|non-enumerable|(?:not|cannot be) enumera|Attempted to enumerate/,
    'TLC can enumerate only finite sets. Bound the expression by one, or override its definition in the cfg.',
  ],
  [
    /TLC cannot handle|must be of forms <>\[\]A|does not support|not supported by/,
    'TLC supports only a subset of TLA+. Rewrite the formula in a form that it supports, or leave it out of the model.',
  ],
  [
    /TLC bug|java\.lang\.(?:NullPointer|ClassCast|\w*IndexOutOfBounds|NegativeArraySize|UnsupportedOperation)Exception/,
    `This is an internal error of TLC; the spec may be correct. Simplify the expression, or ${useNewerTlc}.`,
  ],
  [
    /initialization of VM|Could not create the Java Virtual Machine|Could not find or load main class|Java Runtime Environment|(?:UnsupportedClassVersion|NoClassDefFound|NoSuchMethod|OutOfMemory)Error/,
    javaFailureAdvice,
  ],
];

/** Returns a hint for such an error, or undefined for any other message. */
export function limitAdvice(message: string): string | undefined {
  return hintsByPattern.find(([pattern]) => pattern.test(message))?.[1];
}
