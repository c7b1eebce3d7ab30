// Tests the advice that follows an error from TLC. If the error comes from a limitation of TLC, the
// advice must not tell the user to correct the spec.

import { describe, expect, it } from 'vitest';
import { nextStep } from '../../../../conformance/results/model/nextStep.ts';
import { classifyError } from '../../../../conformance/tla/tlc/codes.ts';

const tautology = 'Temporal formula is a tautology (its negation is unsatisfiable).';
const lexicalError = (char: string): string => {
  const code = char.charCodeAt(0);
  return `Lexical error at line 4, column 6.  Encountered: "\\u${code.toString(16)}" (${code}), after : ""`;
};

describe('the next step after an error', () => {
  it.each([
    [
      'an operator is from the community modules',
      'parse',
      "Unknown operator: `SetToSeq'.",
      'SequencesExt',
    ],
    [
      'the JVM fails to start',
      'parse',
      'Error occurred during initialization of VM',
      'bisim doctor',
    ],
    ['TLC exits without a verdict', 'crash', 'TLC ended with 1 and no verdict.', 'bisim doctor'],
    [
      'TLC claims that a temporal formula is a tautology',
      'evaluation',
      tautology,
      'fewer WF and SF',
    ],
    [
      'a temporal formula is too large for TLC',
      'evaluation',
      'exceeds the maximum supported size in disjunctive normal form',
      'fewer WF',
    ],
    ['TLC lacks TLCGet("config")', 'evaluation', 'TLCGet(config) was undefined.', 'TLC 1.8'],
    [
      'an integer overflows 32 bits',
      'evaluation',
      'Overflow when computing 2147483647+1',
      '32 bits',
    ],
    [
      'TLC cannot evaluate an unbounded CHOOSE',
      'evaluation',
      'TLC attempted to evaluate an unbounded CHOOSE.',
      'finite sets',
    ],
    [
      'TLC throws an internal exception',
      'evaluation',
      'The exception was a java.lang.NullPointerException',
      'internal error',
    ],
    [
      'TLC cannot handle a conjunct',
      'config',
      'TLC cannot handle this conjunct of the spec',
      'subset of TLA+',
    ],
  ])('does not blame a valid spec if %s', (_title, kind, message, advice) => {
    expect(nextStep(kind, message)).toContain(advice);
    expect(nextStep(kind, message)).not.toContain('Correct');
  });

  it.each([
    ['a typographic quotation mark', lexicalError('“')],
    ['an undefined name', "Unknown operator: `y'."],
  ])('blames a spec that contains %s', (_title, message) => {
    expect(nextStep('parse', message)).toContain('Correct the spec');
  });
});

it("treats TLC's claim of a tautology as inconclusive", () => {
  expect(classifyError(2253, tautology)?.verdict).toBe('unknown');
});
