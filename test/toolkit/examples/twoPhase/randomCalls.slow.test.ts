/** The recipe for fast-check in docs/bisim/code.md, on correct code and on seeded bugs. */
import { StepRefused } from 'bisim';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hasJava } from '../../tlcPresent.ts';
import * as code from './twoPhase.ts';

async function detailsOf<Inputs>(property: fc.Property<Inputs>, numRuns = 100) {
  let details!: fc.RunDetails<Inputs>;
  const keep = () => ({ onAllRunsComplete: (each: typeof details) => void (details = each) });
  await fc.assert(property, { numRuns, noDefaultPlugins: true, plugins: [keep] });
  return details;
}

describe.skipIf(!hasJava)('random calls, with the spec as the oracle', () => {
  // Importing the recipe parses the spec, which needs Java.
  const recipe = () => import('./randomCalls.ts');

  it('passes correct code', async () => {
    const { followsSpec } = await recipe();
    await fc.assert(followsSpec(code), { numRuns: 1_000 });
  });

  it('shrinks a commit that lacks one vote to the five calls that it needs', async () => {
    const { followsSpec } = await recipe();
    const decide: typeof code.decide = (system, outcome) => {
      const oneFewer = new Map([...system.managers].slice(1));
      const decided = code.decide({ ...system, managers: oneFewer }, outcome);
      return decided && { ...decided, managers: system.managers };
    };
    const { counterexample, errorInstance } = await detailsOf(
      followsSpec({ ...code, decide }),
      10_000,
    );
    expect(errorInstance).toBeInstanceOf(StepRefused);
    expect(String(errorInstance)).toContain('votes = RMs');
    const actions = counterexample![0].map(({ action }) => action);
    expect(actions.toSorted()).toEqual(['Commit', 'Prepare', 'Prepare', 'ReadVote', 'ReadVote']);
  });

  it('fails a call that takes the legal step of another action', async () => {
    const { followsSpec } = await recipe();
    const { counterexample } = await detailsOf(followsSpec({ ...code, prepare: code.giveUp }));
    expect(counterexample).toEqual([[{ action: 'Prepare', rm: 'rm1' }]]);
  });
});
