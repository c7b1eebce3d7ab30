/** The library's replay passes without a step only if the caller has asked for none. */
import { expect, it } from 'vitest';
import { graphOf } from '../../../../bench/modelGraph.ts';
import { replayGraph } from '../../../../conformance/index.ts';

const graph = graphOf({
  initial: [{ on: false }],
  labels: [{ action: 'Off', args: [] }],
  next: () => [],
});
const options = { constants: {}, parameterNames: { Off: [] }, boundedLeaves: false };
const common = { name: 'switch', spec: 'Switch.tla' };

it.each([
  [false, 'ok'],
  [true, 'violation'],
])('compares the state %s of a model that stands still: %s', (on, verdict) => {
  const state = () => ({ on });
  const pure = { ...common, init: state, view: state, actions: { Off: () => undefined } };
  expect(replayGraph(graph, pure, { ...options, mayStandStill: true }).verdict).toBe(verdict);
});
