/**
 * Declares a property test. `it.prop` of @fast-check/vitest does the same, but importing it takes
 * seconds in every process: it builds each permutation of Vitest's modifiers.
 */
import * as fc from 'fast-check';
import { it } from 'vitest';

/** Hooks such as `beforeEach` run once for the test, and not for each generated input. */
export function forAll<Inputs extends [unknown, ...unknown[]]>(
  arbitraries: { [Index in keyof Inputs]: fc.Arbitrary<Inputs[Index]> },
  parameters: fc.Parameters<NoInfer<Inputs>> = {},
): (title: string, predicate: (...inputs: Inputs) => unknown, timeoutMs?: number) => void {
  return (title, predicate, timeoutMs) => {
    const holds = async (inputs: Inputs): Promise<boolean> =>
      (await predicate(...inputs)) !== false;
    const property = fc.property<Inputs>(...arbitraries, (...args) =>
      // The last argument is fast-check's own.
      holds(args.slice(0, -1) as Inputs),
    );
    it(title, () => fc.assert(property, parameters), timeoutMs);
  };
}
