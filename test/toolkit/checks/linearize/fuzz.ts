/**
 * A differential fuzzer that compares a checker with brute force on small valid and corrupted
 * histories. fast-check generates the cases, and the caller prints the seed.
 */
import * as fc from 'fast-check';
import type { HistoryResult, Operation } from '../../../../conformance/history.ts';
import { corrupt, generate, randomFrom, smallShape } from './generator.ts';
import type { Random } from './generator.ts';
import { isLinearizable } from './oracle.ts';

export interface FuzzResult {
  readonly histories: number;
  readonly violations: number;
  /** The history on which the checker and brute force disagree, with both verdicts. */
  readonly difference?: string;
}

/** Compares `check` with brute force on `runs` histories, and stops at the first difference. */
export async function fuzz(
  runs: number,
  seed: number,
  check: (history: Operation[], random: Random) => HistoryResult,
): Promise<FuzzResult> {
  let violations = 0;
  let difference: string | undefined;
  const compare = (caseSeed: number): boolean => {
    const random = randomFrom(caseSeed);
    const valid = generate(smallShape(random), random);
    const history = random(3) > 0 ? corrupt(valid, random) : valid;
    const expected = isLinearizable(history) ? 'ok' : 'violation';
    if (expected === 'violation') violations += 1;
    const { verdict } = check(history, random);
    if (verdict === expected) return true;
    difference = `brute force: ${expected}, checker: ${verdict}\n${JSON.stringify(history)}`;
    return false;
  };
  let histories = 0;
  for (const caseSeed of await fc.sample(fc.integer(), { numRuns: runs, seed })) {
    histories += 1;
    if (!compare(caseSeed)) break;
  }
  const counts = { histories, violations };
  return difference === undefined ? counts : { ...counts, difference };
}
