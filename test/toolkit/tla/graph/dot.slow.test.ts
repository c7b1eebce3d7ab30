// Tests the reader of the state graphs that TLC, the TLA+ model checker, dumps in Graphviz's dot
// format. A node's id is the fingerprint (hash) of its state.

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { assertComplete, edgeSource, stateOf } from '../../../../conformance/tla/graph/graph.ts';
import { GraphError } from '../../../../conformance/tla/graph/graphError.ts';
import {
  errorCodeOf,
  describeGraph,
  dumpHeader,
  edgeLine,
  escapeDot,
  nodeLine,
  readDump,
  sampleDump,
} from './graphs.ts';
import { isLong } from '../../../tier.ts';

/**
 * TLC's statistics for `sampleDump`, against which the reader checks that the graph is complete.
 */
const tlcCounts = { distinct: 4, generated: 7, queue: 0 };

describe('readDot', () => {
  it('reads states, initial states, labels and edges', async () => {
    const graph = await readDump(sampleDump, { expect: tlcCounts });
    expect(graph.variables).toEqual(['x', 'msgs']);
    expect(graph.nodeCount).toBe(4);
    expect([...graph.initial]).toEqual([0, 1]);
    expect([...graph.edgeOffset]).toEqual([0, 2, 3, 4, 4]);
    expect([...graph.edgeTarget]).toEqual([2, 0, 3, 1]);
    expect(Array.from(graph.edgeLabel, (l) => graph.labels[l]!.action)).toEqual([
      'Send',
      'Stay',
      'Send',
      'Back',
    ]);
    expect([graph.edgeCount, graph.rawEdgeCount]).toEqual([4, 5]);
    expect(stateOf(graph, 2)).toEqual({
      x: 1,
      msgs: new Set([
        { type: 'a"\\\n/', bal: 1 },
        { type: 'b', bal: 2 },
      ]),
    });
    expect([0, 1, 2, 3].map((edge) => edgeSource(graph, edge))).toEqual([0, 0, 1, 2]);
  });

  it('reads the same graph however the stream is split into chunks', async () => {
    const expected = describeGraph(await readDump(sampleDump));
    for (let chunkBytes = 1; chunkBytes < 200; chunkBytes += chunkBytes < 20 ? 1 : 17) {
      expect(describeGraph(await readDump(sampleDump, {}, chunkBytes))).toEqual(expected);
    }
  });

  it('reads the label of a module with one variable, and a legend', async () => {
    const dump =
      dumpHeader +
      nodeLine('1', 'x = {1}', true) +
      edgeLine('1', '2', 'A') +
      nodeLine('2', 'x = {2}') +
      '}\nsubgraph cluster_legend {\ngraph[style=bold];\nlabel = "Next State Actions" style="solid"\nnode [ labeljust="l" ]\nA [label="A",fillcolor="1"]\n}}';
    expect(await errorCodeOf(() => readDump(dump))).toBe('cut-short');
    const graph = await readDump(dump.replace(/\}\}$/, '}\n}'));
    expect(graph.variables).toEqual(['x']);
    expect(stateOf(graph, 1)).toEqual({ x: new Set([2]) });
  });

  it('orders the columns as requested, and rejects unexpected variables', async () => {
    const graph = await readDump(sampleDump, { variables: ['msgs', 'x'] });
    expect(graph.variables).toEqual(['msgs', 'x']);
    expect(stateOf(graph, 0)).toEqual({ msgs: new Set(), x: 1 });
    expect(await errorCodeOf(() => readDump(sampleDump, { variables: ['x'] }))).toBe('variables');
    expect(await errorCodeOf(() => readDump(sampleDump, { variables: ['x', 'y'] }))).toBe(
      'variables',
    );
  });

  it('merges two labels that have the same action and arguments', async () => {
    const dump = sampleDump.replace('label="Back"', 'label="Send2"');
    const graph = await readDump(dump, {
      label: (text) => ({ action: text.slice(0, 4), args: [{ a: 1 }] }),
    });
    expect(graph.labels).toEqual([
      { action: 'Send', args: [{ a: 1 }] },
      { action: 'Stay', args: [{ a: 1 }] },
    ]);
  });

  it('propagates an error that the label function throws', async () => {
    const label = (): never => {
      throw new GraphError('bad-label', 'an edge is labelled Next', 'keep Next flat');
    };
    expect(await errorCodeOf(() => readDump(sampleDump, { label }))).toBe('bad-label');
  });

  it('rejects a dump that is truncated at any position', { tags: 'full' }, async () => {
    for (let length = 0; length < sampleDump.length; length++) {
      expect(await errorCodeOf(() => readDump(sampleDump.slice(0, length), {}, 100))).not.toBe(
        'no error',
      );
    }
  });

  const initialNodeLine = nodeLine('1', 'x = 1', true);
  it.each([
    ['an empty stream', '', 'no-states'],
    ['a file that is not a dump', 'hello\n', 'not-a-dump'],
    ['a dump without states', `${dumpHeader}}\n}`, 'no-states'],
    ['a dump without edges', `${dumpHeader}${initialNodeLine}}\n}`, 'no-edges'],
    [
      'a dump without an initial state',
      `${dumpHeader}${nodeLine('1', 'x = 1')}${edgeLine('1', '1', 'A')}}\n}`,
      'no-initial',
    ],
    [
      'an edge to a state that is missing',
      `${dumpHeader}${initialNodeLine}${edgeLine('1', '2', 'A')}}\n}`,
      'undefined-node',
    ],
    [
      'two states with one fingerprint',
      `${dumpHeader}${initialNodeLine}${nodeLine('1', 'x = 2')}${edgeLine('1', '1', 'A')}}\n}`,
      'duplicate-node',
    ],
    [
      'one state with two fingerprints',
      `${dumpHeader}${initialNodeLine}${nodeLine('2', 'x = 1')}${edgeLine('1', '2', 'A')}}\n}`,
      'duplicate-state',
    ],
    [
      'a state with different variables',
      `${dumpHeader}${initialNodeLine}${nodeLine('2', 'y = 1')}}\n}`,
      'variables',
    ],
    [
      'a state with more variables',
      `${dumpHeader}${initialNodeLine}${nodeLine('2', 'x = 1\n/\\ y = 1')}}\n}`,
      'variables',
    ],
    [
      'an invalid value',
      `${dumpHeader}${initialNodeLine}${nodeLine('2', 'x = {1')}}\n}`,
      'bad-value',
    ],
    [
      'a fingerprint of 20 digits',
      `${dumpHeader}${nodeLine('12345678901234567890', 'x = 1')}}\n}`,
      'bad-line',
    ],
    ['an edge before the first state', `${dumpHeader}${edgeLine('1', '2', 'A')}}\n}`, 'not-a-dump'],
    [
      'a state after the end',
      `${dumpHeader}${initialNodeLine}${edgeLine('1', '1', 'A')}}\n}\n${initialNodeLine}`,
      'not-a-dump',
    ],
    [
      'an unknown escape',
      `${dumpHeader}${initialNodeLine.replace('= 1', '= \\q')}}\n}`,
      'bad-line',
    ],
  ])('rejects %s', async (_, dump, code) => {
    expect(await errorCodeOf(() => readDump(dump))).toBe(code);
  });

  it('accepts a state that is printed twice identically', async () => {
    const graph = await readDump(
      `${dumpHeader}${initialNodeLine}${initialNodeLine}${edgeLine('1', '1', 'A')}}\n}`,
    );
    expect(graph.nodeCount).toBe(1);
  });

  it(
    'numbers 20,000 states in order of first appearance and never confuses fingerprints',
    { tags: 'full' },
    async () => {
      const ids = Array.from(
        { length: 20_000 },
        (_, i) => `${i % 2 ? '-' : ''}${BigInt(i + 1) ** 4n}`,
      );
      const lines = ids.map((id, i) => nodeLine(id, `x = ${i}`, i === 0));
      const edges = ids.map((id, i) =>
        edgeLine(id, ids[(i * 7919 + 1) % ids.length]!, i % 3 ? 'A' : 'B'),
      );
      const graph = await readDump(`${dumpHeader}${lines.join('')}${edges.join('')}}\n}`);
      expect(graph.nodeCount).toBe(20_000);
      for (let i = 0; i < 20_000; i += 97) {
        expect(stateOf(graph, i)).toEqual({ x: i });
        expect(graph.edgeTarget[i]).toBe((i * 7919 + 1) % ids.length);
      }
    },
  );

  it('throws only GraphError on arbitrary corruption, and never hangs', async () => {
    const bytes = Buffer.from(sampleDump);
    const corruptions = fc.array(
      fc.tuple(
        fc.nat({ max: bytes.length - 1 }),
        fc.oneof(fc.nat({ max: 255 }), fc.constantFrom(...Buffer.from('\\"\n{}[] '))),
      ),
      { minLength: 1, maxLength: 6 },
    );
    await fc.assert(
      fc.property(corruptions, fc.integer({ min: 1, max: 500 }), async (changes, chunkBytes) => {
        const damaged = Buffer.from(bytes);
        for (const [at, byte] of changes) damaged[at] = byte;
        await errorCodeOf(() => readDump(damaged, {}, chunkBytes));
      }),
      { numRuns: isLong ? 3000 : 500 },
    );
  });

  it('reads back any string value from its doubly escaped form', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), async (text) => {
        const printed = text.replace(/["\\]/g, '\\$&');
        fc.pre(!/[\n\r\t\f]/.test(text) && !/\p{Surrogate}/u.test(text));
        const dump = `${dumpHeader}${nodeLine('1', `/\\ s = "${printed}"\n/\\ x = 1`, true)}${edgeLine('1', '1', 'A')}}\n}`;
        const graph = await readDump(dump, {}, 13);
        expect(stateOf(graph, 0)).toEqual({ s: text, x: 1 });
      }),
    );
    expect(escapeDot('"\\\n')).toBe('\\"\\\\\\n');
  });
});

describe('assertComplete', () => {
  it.each([
    ['states are missing', { ...tlcCounts, distinct: 5 }],
    ['edges are missing', { ...tlcCounts, generated: 8 }],
    ['there are too many edges', { ...tlcCounts, generated: 6 }],
    ['states were left on the queue', { ...tlcCounts, queue: 1 }],
    [
      'there are too many edges, under a constraint',
      { ...tlcCounts, generated: 6, constrained: true },
    ],
  ])('rejects a graph where %s', async (_, expected) => {
    expect(await errorCodeOf(() => readDump(sampleDump, { expect: expected }))).toBe('wrong-count');
  });

  it('accepts fewer edges under a constraint, because TLC counts pruned edges but does not dump them', async () => {
    const graph = await readDump(sampleDump);
    assertComplete(graph, { ...tlcCounts, generated: 9, constrained: true });
    assertComplete(graph, { ...tlcCounts, initial: 2 });
  });
});
