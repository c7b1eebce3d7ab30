/**
 * Tests that running code which reports taking a disabled action is a violation, even if its state
 * does not change.
 */
import { describe, expect, it } from 'vitest';
import { graphOf } from '../../../bench/modelGraph.ts';
import { outcome } from '../../../conformance/binding/outcome.ts';
import type { RunningBinding } from '../../../conformance/binding/runningBinding.ts';
import { edgeTours } from '../../../conformance/graph/tour.ts';
import type { Failure } from '../../../conformance/replay/failure.ts';
import { replayRunning, walkRunning } from '../../../conformance/replay/library.ts';
import { caseRunner } from '../../../conformance/replay/failingCase.ts';

const baseOptions = {
  constants: {},
  boundedLeaves: false,
  parameterNames: { TryLock: [], Unlock: [], Busy: [] },
};

const graph = graphOf({
  initial: [{ locked: false }],
  labels: ['TryLock', 'Unlock', 'Busy'].map((action) => ({ action, args: [] })),
  next: ({ locked }, { action }) =>
    locked === (action === 'TryLock') ? [] : [{ locked: action !== 'Unlock' }],
});

/** A lock whose TryLock returns `whenHeld` if it is already held. */
function gate(whenHeld: unknown): RunningBinding<{ locked: boolean }> {
  return {
    name: 'gate',
    spec: 'Gate.tla',
    start: () => ({ locked: false }),
    actions: {
      TryLock: (lock) => {
        if (lock.locked) return whenHeld;
        lock.locked = true;
        return true;
      },
      Unlock: (lock) => {
        if (!lock.locked) return false;
        lock.locked = false;
        return true;
      },
      Busy: ({ locked }) => locked,
    },
    observe: ({ locked }) => ({ locked }),
  };
}

const modes: Record<string, (whenHeld: unknown) => Promise<Failure | undefined>> = {
  tours: async (whenHeld) => {
    const paths = edgeTours(graph, { maxLength: 10 });
    return (await replayRunning(graph, gate(whenHeld), { ...baseOptions, paths })).failed[0]
      ?.failure;
  },
  walks: async (whenHeld) =>
    (await walkRunning(graph, gate(whenHeld), { ...baseOptions, seed: 1, steps: 20 })).failed[0]
      ?.failure,
  'a shrunk case': (whenHeld) =>
    caseRunner({ graph, binding: gate(whenHeld), options: baseOptions })({
      start: 0,
      edges: [0],
      probe: 0,
    }),
};

describe.each(Object.entries(modes))('a disabled action in %s', (_, failureOf) => {
  it.each([
    ['true', true],
    ['nothing', undefined],
    ['a promise of true', Promise.resolve(true)],
    ['its own outcome', outcome('TryLock')],
  ])('is forbidden if it returns %s', async (_name, whenHeld) => {
    expect(await failureOf(whenHeld)).toMatchObject({ kind: 'forbidden', action: 'TryLock' });
  });

  it.each([
    ['false', false],
    ['an outcome that the model allows', outcome('Busy')],
  ])('conforms if it returns %s', async (_name, whenHeld) => {
    expect(await failureOf(whenHeld)).toBeUndefined();
  });
});
