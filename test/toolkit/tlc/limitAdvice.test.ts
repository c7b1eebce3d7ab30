import { describe, expect, it } from 'vitest';
import { nextStep } from '../../../conformance/report/nextStep.ts';
import { classifyError } from '../../../conformance/tlc/codes.ts';

const tautology = 'Temporal formula is a tautology (its negation is unsatisfiable).';
const lexical = (char: string): string => {
  const code = char.charCodeAt(0);
  return `Lexical error at line 4, column 6.  Encountered: "\\u${code.toString(16)}" (${code}), after : ""`;
};

describe('the next step after an error', () => {
  it.each([
    ['parse', lexical('≜'), 'TLC 1.8'],
    ['parse', lexical('ℕ'), 'TLC 1.8'],
    ['parse', "Unknown operator: `SetToSeq'.", '--community'],
    ['parse', 'Error occurred during initialization of VM', 'bisim doctor'],
    ['crash', 'TLC ended with 1 and no verdict.', 'bisim doctor'],
    ['evaluation', tautology, 'fewer WF and SF'],
    ['evaluation', 'exceeds the maximum supported size in disjunctive normal form', 'fewer WF'],
    ['evaluation', 'TLCGet(config) was undefined.', 'TLC 1.8'],
    ['evaluation', 'Overflow when computing 2147483647+1', '32 bits'],
    ['evaluation', 'TLC attempted to evaluate an unbounded CHOOSE.', 'finite sets'],
    ['evaluation', 'The exception was a java.lang.NullPointerException', 'internal error'],
    ['config', 'TLC cannot handle this conjunct of the spec', 'subset of TLA+'],
  ])('does not blame a valid spec: %s, %s', (kind, message, advice) => {
    expect(nextStep(kind, message)).toContain(advice);
    expect(nextStep(kind, message)).not.toContain('Correct');
  });

  it.each([lexical('“'), "Unknown operator: `y'."])('blames an invalid spec: %s', (message) => {
    expect(nextStep('parse', message)).toContain('Correct the spec');
  });
});

it("treats TLC's claim of a tautology as inconclusive", () => {
  expect(classifyError(2253, tautology)?.verdict).toBe('unknown');
});
