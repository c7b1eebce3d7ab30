/**
 * Tests a single service call that implements two actions of the spec: a desk either accepts a
 * client or refuses it. The binding returns `outcome(name)` to report which action the call
 * performed.
 */
import { describe, expect, it } from 'vitest';
import { graphOf } from '../../../../bench/modelGraph.ts';
import { outcome } from '../../../../conformance/project/binding/outcome.ts';
import type { RunningBinding } from '../../../../conformance/project/binding/runningBinding.ts';
import { edgeTours } from '../../../../conformance/tla/graph/tour.ts';
import {
  activityCells,
  withActivity,
} from '../../../../conformance/checks/code/hosts/timeLimit.ts';
import { failureText } from '../../../../conformance/report/replay/failureText.ts';
import { followPaths, walkGraph } from './stages.ts';

const clients = ['ann', 'bob'];
const noClient = 'nobody';
const labelsFor = (action: string) => clients.map((c) => ({ action, args: [c] }));

/** Refusals are counted modulo 3, so that each refusal changes the state. */
const graph = graphOf({
  initial: [{ client: noClient, refused: 0 }],
  labels: [...labelsFor('Accept'), ...labelsFor('Refuse'), { action: 'Leave', args: [] }],
  next: ({ client, refused }, { action, args }) => {
    if (action === 'Leave')
      return client === noClient ? [] : [{ client: noClient, refused: refused! }];
    if (action === 'Accept')
      return client === noClient ? [{ client: args[0]!, refused: refused! }] : [];
    return client === noClient ? [] : [{ client: client!, refused: (Number(refused) + 1) % 3 }];
  },
});

class Desk {
  client = noClient;
  refused = 0;
  /** A seeded bug: the desk accepts every client. */
  isGreedy = false;

  async request(c: string): Promise<boolean> {
    await Promise.resolve();
    if (this.client === noClient || this.isGreedy) this.client = c;
    else this.refused = (this.refused + 1) % 3;
    return this.client === c;
  }
}

function deskBinding(createDesk: () => Desk): RunningBinding<Desk> {
  const request = async (s: Desk, { c }: { c: string }) => {
    const refusedBefore = s.refused;
    const accepted = await s.request(c);
    return outcome(accepted && s.refused === refusedBefore ? 'Accept' : 'Refuse');
  };
  const leave = (s: Desk): boolean => {
    if (s.client === noClient) return false;
    s.client = noClient;
    return true;
  };
  return {
    name: 'desk',
    spec: 'Desk.tla',
    start: createDesk,
    actions: { Accept: request, Refuse: request, Leave: leave },
    observe: ({ client, refused }) => ({ client, refused }),
  };
}

const baseOptions = { constants: {}, parameterNames: { Accept: ['c'], Refuse: ['c'], Leave: [] } };

describe('two outcomes of one call', () => {
  it.each([
    ['with the plain binding', (binding: RunningBinding<Desk>) => binding],
    // The CLI's worker threads wrap the binding like this.
    [
      'with activity tracking',
      (binding: RunningBinding<Desk>) => withActivity(binding, activityCells()),
    ],
  ])('each count as the action that the call reported, %s', async (_name, wrap) => {
    const binding = wrap(deskBinding(() => new Desk()));
    const paths = edgeTours(graph, { maxLength: 20 });
    const result = await followPaths(graph, binding, { ...baseOptions, paths });
    expect(result.failures.map((failure) => failureText(failure))).toEqual([]);
    expect(result.coverage.replayed).toBe(graph.edgeCount);
    const walkResult = await walkGraph(graph, binding, { ...baseOptions, seed: 1, steps: 200 });
    expect(walkResult.verdict).toBe('ok');
  });

  it('fail if the model does not allow the outcome that the call reported', async () => {
    const binding = deskBinding(() => Object.assign(new Desk(), { isGreedy: true }));
    const paths = edgeTours(graph, { maxLength: 20 });
    const { failures } = await followPaths(graph, binding, { ...baseOptions, paths });
    expect(failures[0]!).toMatchObject({ kind: 'forbidden', action: 'Accept' });
  });
});
