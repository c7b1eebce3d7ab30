// Tests the compressed file format in which state graphs are saved.

import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GraphBuilder } from '../../../../conformance/tla/graph/graphBuilder.ts';
import type { StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import {
  decodeGraph,
  encodeGraph,
  readSavedGraphHeader,
} from '../../../../conformance/tla/graph/saved/savedGraph.ts';
import { ValueTable } from '../../../../conformance/tla/value/table.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import {
  anyGraph,
  errorCodeOf,
  describeGraph,
  dumpHeader,
  edgeLine,
  nodeLine,
  readDump,
} from './graphs.ts';
import { anyValue } from '../value/valueArbitrary.ts';

/**
 * The graph of a protocol whose processes share a set of messages. As in real specs, steps are
 * small and many of them commute.
 */
function messageGraph(processes: number): StateGraph {
  const values = new ValueTable();
  const builder = new GraphBuilder(['pc', 'msgs', 'done'], values);
  const nodeByState = new Map<string, number>();
  const queue: number[][] = [];
  const rowOf = (state: readonly number[]): Int32Array =>
    Int32Array.of(
      values.intern(
        Object.fromEntries(state.map((pc, i) => [`r${i}`, ['idle', 'sent', 'done'][pc]!])),
      ),
      values.intern(
        new Set(state.flatMap((pc, i) => (pc > 0 ? [{ type: 'vote', from: `r${i}` }] : []))),
      ),
      values.intern(state.every((pc) => pc === 2)),
    );
  const nodeOf = (state: number[]): number => {
    let node = nodeByState.get(state.join());
    if (node === undefined) {
      node = nodeByState.size;
      nodeByState.set(state.join(), node);
      builder.addState(node, rowOf(state), node === 0);
      queue.push(state);
    }
    return node;
  };
  nodeOf(Array.from({ length: processes }, () => 0));
  for (let i = 0; i < queue.length; i++) {
    const state = queue[i]!;
    state.forEach((pc, p) => {
      if (pc === 2) return;
      const label = builder.label({ action: pc === 0 ? 'Send' : 'Finish', args: [`r${p}`] });
      builder.addEdge(i, label, nodeOf(state.map((other, q) => (q === p ? pc + 1 : other))));
    });
    if (state[0] === 2) builder.addEdge(i, builder.label({ action: 'Stay', args: [] }), i);
  }
  return builder.finish();
}

describe('encodeGraph and decodeGraph', () => {
  it('round-trip a graph, including its numbering and order', { tags: 'full' }, async () => {
    await fc.assert(
      fc.property(anyGraph, fc.constantFrom('small' as const, 'fast' as const), (graph, effort) => {
        const decoded = decodeGraph(encodeGraph(graph, { effort }));
        expect(describeGraph(decoded)).toEqual(describeGraph(graph));
      }),
      { numRuns: 300 },
    );
  });

  it('round-trip a graph that has more labels than edges', () => {
    const values = new ValueTable();
    const builder = new GraphBuilder(['x'], values);
    [0, 1].forEach((x) => builder.addState(x, Int32Array.of(values.intern(x)), x === 0));
    const [, second] = ['One', 'Two', 'Three'].map((action) => builder.label({ action, args: [] }));
    builder.addEdge(0, second!, 1);
    const graph = builder.finish();
    expect(describeGraph(decodeGraph(encodeGraph(graph)))).toEqual(describeGraph(graph));
  });

  it.each([
    ['records', '([id |-> 1] :> 0 @@ [id |-> 2] :> 0)'],
    ['tuples', '(<<1>> :> 0 @@ <<2>> :> 0)'],
  ])(
    'round-trip a function whose domain is a set of %s and that later becomes a sequence',
    (_, initialValue) => {
      const values = new ValueTable();
      const builder = new GraphBuilder(['x'], values);
      const label = builder.label({ action: 'Step', args: [] });
      [initialValue, '<<>>', '<<1, 2>>', '<<2, 1>>'].forEach((text, n) => {
        const x = values.parse(text);
        values.value(x);
        builder.addState(n, Int32Array.of(x), n === 0);
        if (n > 0) builder.addEdge(n - 1, label, n);
      });
      const graph = builder.finish();
      expect(describeGraph(decodeGraph(encodeGraph(graph)))).toEqual(describeGraph(graph));
    },
  );

  it(
    'round-trip arbitrary values and arbitrary changes between them',
    { tags: 'full' },
    async () => {
      await fc.assert(
        fc.property(
          fc.array(fc.tuple(anyValue, anyValue), { minLength: 2, maxLength: 8 }),
          (rows) => {
            const values = new ValueTable();
            const builder = new GraphBuilder(['n', 'a', 'b'], values);
            const label = builder.label({ action: 'Step', args: [rows[0]![0]] });
            rows.forEach(([a, b], n) => {
              builder.addState(
                n,
                Int32Array.of(values.intern(n), values.intern(a), values.intern(b)),
                n === 0,
              );
              builder.addEdge(n, label, (n + 1) % rows.length);
            });
            const graph = builder.finish();
            expect(describeGraph(decodeGraph(encodeGraph(graph)))).toEqual(describeGraph(graph));
          },
        ),
        { numRuns: 300 },
      );
    },
  );

  it('round-trip changes to nested sets, sequences, records and functions', () => {
    const shapes: TlaValue[] = [
      { r1: { log: [] as TlaValue[], votes: new Set() }, r2: { log: [1], votes: new Set([1]) } },
      { r1: { log: [{ slot: 1 }], votes: new Set(['r1']) }, r2: { log: [1], votes: new Set([1]) } },
      {
        r1: { log: [{ slot: 2 }], votes: new Set(['r1', 'r2']) },
        r2: { log: [1], votes: new Set([2]) },
      },
      {
        r1: { log: [{ slot: 2 }, 3], votes: new Set(['r2']) },
        r2: { log: [1, 2], votes: new Set() },
      },
      new Map<TlaValue, TlaValue>([
        [2, 'a'],
        [3, [1]],
      ]),
      new Map<TlaValue, TlaValue>([
        [2, 'a'],
        [3, [1, 2]],
      ]),
      new Map<TlaValue, TlaValue>([
        [2, 'a'],
        [4, [1, 2]],
      ]),
      -7,
      2n ** 70n,
      -(2n ** 70n),
      Number.MAX_SAFE_INTEGER,
      Number.MIN_SAFE_INTEGER,
    ];
    const values = new ValueTable();
    const builder = new GraphBuilder(['x'], values);
    const label = builder.label({ action: 'A', args: [] });
    shapes.forEach((shape, n) => builder.addState(n, Int32Array.of(values.intern(shape)), n === 0));
    for (let i = 0; i < shapes.length; i++)
      for (let j = 0; j < shapes.length; j++) builder.addEdge(i, label, j);
    const graph = builder.finish();
    expect(describeGraph(decodeGraph(encodeGraph(graph)))).toEqual(describeGraph(graph));
  });

  it('use at most six bytes per state', { tags: 'full' }, () => {
    const graph = messageGraph(7);
    expect(graph.nodeCount).toBe(3 ** 7);
    for (const effort of ['small', 'fast'] as const) {
      const bytes = encodeGraph(graph, { effort });
      expect(bytes.length / graph.nodeCount).toBeLessThan(6);
      expect(describeGraph(decodeGraph(bytes))).toEqual(describeGraph(graph));
    }
  });

  it('produce identical files for equal graphs', () => {
    expect(Buffer.compare(encodeGraph(messageGraph(4)), encodeGraph(messageGraph(4)))).toBe(0);
  });

  it('check the hash of the spec', async () => {
    const bytes = encodeGraph(messageGraph(3), { hash: 'abc' });
    expect(readSavedGraphHeader(bytes)).toEqual({
      hash: 'abc',
      nodeCount: 27,
      edgeCount: 63,
      rawEdgeCount: 63,
    });
    expect(decodeGraph(bytes, { hash: 'abc' }).nodeCount).toBe(27);
    expect(await errorCodeOf(() => decodeGraph(bytes, { hash: 'abd' }))).toBe('other-spec');
  });

  it('reject a graph with unreachable states', async () => {
    const dump = `${dumpHeader}${nodeLine('0', 'x = 0', true)}${nodeLine('1', 'x = 1')}${edgeLine('1', '0', 'A')}}\n}`;
    const graph = await readDump(dump);
    expect(await errorCodeOf(() => encodeGraph(graph))).toBe('unreachable');
  });

  it('reject a file that is truncated or modified at any position', async () => {
    const bytes = encodeGraph(messageGraph(3), { hash: 'abc' });
    for (let at = 0; at < bytes.length; at++) {
      expect(await errorCodeOf(() => decodeGraph(bytes.subarray(0, at)))).toBe('bad-recording');
      const changed = bytes.slice();
      changed[at]! ^= 1 << (at % 8);
      expect(await errorCodeOf(() => decodeGraph(changed))).toBe('bad-recording');
    }
  });

  it('throw only GraphError, and never hang, on corrupt data with a valid checksum', async () => {
    const { brotliCompressSync, brotliDecompressSync } = await import('node:zlib');
    const bytes = Buffer.from(encodeGraph(messageGraph(3), { hash: 'abc' }));
    // A file has a 14-byte prefix and a 32-byte SHA-256 digest (46 bytes in all), then a header
    // that ends in a newline (byte 10), then the compressed body.
    const headerEnd = bytes.indexOf(10, 46) + 1;
    const body = brotliDecompressSync(bytes.subarray(headerEnd));
    const corruptions = fc.array(fc.tuple(fc.nat({ max: body.length - 1 }), fc.nat({ max: 255 })), {
      minLength: 1,
      maxLength: 4,
    });
    await fc.assert(
      fc.property(corruptions, async (changes) => {
        const damaged = Buffer.from(body);
        for (const [at, byte] of changes) damaged[at] = byte;
        const checksummedBytes = Buffer.concat([
          bytes.subarray(46, headerEnd),
          brotliCompressSync(damaged),
        ]);
        const digest = createHash('sha256').update(checksummedBytes).digest();
        await errorCodeOf(() =>
          decodeGraph(Buffer.concat([bytes.subarray(0, 14), digest, checksummedBytes])),
        );
      }),
      { numRuns: 400 },
    );
  });
});
