/** The library's functions call the code in the caller's thread, and still keep their time limit. */
import { spawn } from 'node:child_process';
import { beforeAll, describe, expect, it } from 'vitest';
import { edgeTours, replayGraph, replayRunning, walkRunning } from '../../../conformance/index.ts';
import { ended, refuseOldBuild } from '../toyProject.ts';
import { runningVoting } from './runningVoting.ts';
import { parameterNames, voting, votingGraph } from './voting.ts';

const library = new URL('../../../dist/conformance/index.js', import.meta.url);

/** Prints the results of `call` for a switch that is correct, then runs `off`, and is correct again. */
const script = (call: string, off: string): string => `import * as bisim from '${library.href}';
  const values = new bisim.ValueTable();
  const labels = ['On', 'Off'].map((action) => ({ action, args: [] }));
  const ints = (...all) => Int32Array.from(all);
  const graph = {
    variables: ['on'], values, labels, nodeCount: 2, edgeCount: 2, rawEdgeCount: 2,
    states: ints(values.intern(false), values.intern(true)), initial: ints(0),
    edgeOffset: ints(0, 1, 2), edgeTarget: ints(1, 0), edgeLabel: ints(0, 1),
  };
  const paths = [{ start: 0, edges: ints(0, 1) }];
  const spin = () => { for (;;); };
  const correct = [() => {}, 60_000];
  for (const [off, timeoutMs] of [correct, [${off}, 1_000], correct]) {
    const pure = {
      name: 'pure', spec: 'Switch.tla', init: () => ({ on: false }), view: (s) => s,
      actions: {
        On: (s) => (s.on ? undefined : { on: true }),
        Off: (s) => (s.on ? (off(), { on: false }) : undefined),
      },
    };
    const running = {
      name: 'running', spec: 'Switch.tla', start: () => ({ on: false }), observe: (s) => s,
      actions: {
        On: (s) => !s.on && (s.on = true),
        Off: (s) => s.on && ((s.on = false), off()),
      },
    };
    const parameterNames = { On: [], Off: [] };
    const options = { constants: {}, parameterNames, paths, seed: 1, steps: 20, timeoutMs };
    try {
      const { verdict, reason = '' } = await bisim.${call};
      console.log(verdict, reason);
    } catch ({ name, message }) {
      console.log(name, message);
    }
  }`;

describe('code that blocks the calling thread', () => {
  beforeAll(refuseOldBuild);

  const afterAwait = 'async () => { await new Promise((resolve) => setTimeout(resolve)); spin(); }';
  it.concurrent.each([
    ['replayGraph(graph, pure, options)', 'spin', 'unknown'],
    ['runBehaviour(bisim.traceOf(graph, paths[0]), pure, options)', 'spin', 'TimeLimitError'],
    ['replayRunning(graph, running, options)', 'spin', 'unknown'],
    ['replayRunning(graph, { ...running, deterministic: true }, options)', 'spin', 'unknown'],
    [
      'walkRunning(graph, running, options)',
      '() => new Promise(() => setTimeout(spin))',
      'unknown',
    ],
    ['walkRunning(graph, running, options)', afterAwait, 'unknown'],
  ])('is named by %s, and the next call works', async (call, off, result) => {
    const args = ['--input-type=module', '--eval', script(call, off)];
    const child = spawn(process.execPath, args, { timeout: 60_000, killSignal: 'SIGKILL' });
    const { stdout, stderr, exitCode } = await ended(child);
    expect([exitCode, stdout], stderr).toEqual([
      0,
      `ok \n${result} the time limit of 1 s was exceeded, and the code was still blocking its thread when the run was stopped (last started: Off)\nok \n`,
    ]);
  });
});

describe('code that is only slow', () => {
  const graph = votingGraph();
  const options = { constants: {}, parameterNames, boundedLeaves: false, seed: 1, timeoutMs: 20 };
  const late = { verdict: 'unknown', reason: 'the time limit of 0.02 s was exceeded' };
  const slowly = <T>(result: T): T => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    return result;
  };

  it.each([false, true])('ends edge replay without a verdict (pairs: %s)', (pairs) => {
    const view: typeof voting.view = (state) => slowly(voting.view(state));
    expect(replayGraph(graph, { ...voting, view }, { ...options, pairs })).toMatchObject(late);
  });

  it('ends tours and walks without a verdict', async () => {
    const { observe } = runningVoting();
    const binding = runningVoting(undefined, { observe: (server) => slowly(observe(server)) });
    const paths = edgeTours(graph, { maxLength: 30 });
    expect(await replayRunning(graph, binding, { ...options, paths })).toMatchObject(late);
    expect(await walkRunning(graph, binding, options)).toMatchObject(late);
  });
});
