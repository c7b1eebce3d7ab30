/**
 * Graph fixtures for tests: builders for TLC's dot dumps, and a fast-check arbitrary for graphs.
 */
import * as fc from 'fast-check';
import { GraphBuilder } from '../../../../conformance/tla/graph/graphBuilder.ts';
import type { StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import { GraphError } from '../../../../conformance/tla/graph/graphError.ts';
import { readDot, type ReadDotOptions } from '../../../../conformance/tla/graph/readDot.ts';
import { ValueTable } from '../../../../conformance/tla/value/table.ts';

export const dumpHeader =
  'strict digraph DiskGraph {\nnodesep=0.35;\nsubgraph cluster_graph {\ncolor="white";\n';

export function escapeDot(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

export function nodeLine(id: string, state: string, initial = false): string {
  return `${id} [label="${escapeDot(state)}"${initial ? ',style = filled]' : '];'}\n`;
}

export function edgeLine(from: string, to: string, label: string): string {
  return `${from} -> ${to} [label="${escapeDot(label)}",color="black",fontcolor="black"];\n`;
}

/**
 * A complete dump with every kind of line: wrapped values, escapes, self-loops, duplicates and
 * ranks.
 */
export const sampleDump =
  dumpHeader +
  nodeLine('-8620325224514741691', '/\\ x = 1\n/\\ msgs = {}', true) +
  nodeLine('7', '/\\ x = 2\n/\\ msgs = {}', true) +
  edgeLine('-8620325224514741691', '9223372036854775807', 'Send') +
  nodeLine(
    '9223372036854775807',
    '/\\ x = 1\n/\\ msgs = { [ type |-> "a\\"\\\\\\n/",\n    bal |-> 1 ],\n  [bal |-> 2, type |-> "b"] }',
  ) +
  edgeLine('-8620325224514741691', '-8620325224514741691', 'Stay') +
  edgeLine('-8620325224514741691', '-8620325224514741691', 'Stay') +
  edgeLine('7', '-9223372036854775808', 'Send') +
  nodeLine('-9223372036854775808', '/\\ x = (1 :> 2)\n/\\ msgs = {}') +
  edgeLine('9223372036854775807', '7', 'Back') +
  '{rank = same; -8620325224514741691;7;}\n{rank = same; 9223372036854775807;}\n}\n}';

export function readDump(
  dump: string | Uint8Array,
  options: Partial<ReadDotOptions> = {},
  chunkBytes = 1 << 16,
): Promise<StateGraph> {
  const bytes = typeof dump === 'string' ? Buffer.from(dump, 'utf8') : dump;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let offset = 0; offset < bytes.length; offset += chunkBytes)
      yield bytes.subarray(offset, offset + chunkBytes);
  }
  return readDot(chunks(), { label: (text) => ({ action: text, args: [] }), ...options });
}

/**
 * Returns the code of the GraphError that `action` throws, or 'no error'. Other errors are rethrown,
 * as is a GraphError that lacks a message or a suggested next step.
 */
export async function errorCodeOf(action: () => unknown): Promise<string> {
  try {
    await action();
  } catch (error) {
    if (error instanceof GraphError) {
      if (error.next === '' || error.message === '') throw error;
      return error.code;
    }
    throw error;
  }
  return 'no error';
}

/** The graph's whole content, in a form that does not depend on the ids in its value table. */
export function describeGraph(graph: StateGraph): unknown {
  const texts = new Map<number, string>();
  const text = (id: number): string => {
    let cached = texts.get(id);
    if (cached === undefined) texts.set(id, (cached = graph.values.format(id)));
    return cached;
  };
  return {
    variables: graph.variables,
    nodeCount: graph.nodeCount,
    states: Array.from(graph.states, text),
    initial: [...graph.initial],
    edgeOffset: [...graph.edgeOffset],
    edgeTarget: [...graph.edgeTarget],
    edgeLabel: [...graph.edgeLabel],
    labels: graph.labels.map((label) => [
      label.action,
      ...label.args.map((a) => text(graph.values.intern(a))),
    ]),
    edgeCount: graph.edgeCount,
    rawEdgeCount: graph.rawEdgeCount,
  };
}

/**
 * Graphs in which every node is reachable from an initial state. Node numbering and edge order are
 * arbitrary.
 */
export const anyGraph: fc.Arbitrary<StateGraph> = fc
  .record({
    nodes: fc.integer({ min: 1, max: 40 }),
    // Each extra edge is [from, to, action].
    extra: fc.array(fc.tuple(fc.nat(), fc.nat(), fc.nat({ max: 4 })), {
      minLength: 1,
      maxLength: 80,
    }),
    // One [parent, action] per node. These edges make every node reachable.
    parents: fc.array(fc.tuple(fc.nat(), fc.nat({ max: 4 })), { minLength: 40, maxLength: 40 }),
    roots: fc.integer({ min: 1, max: 3 }),
    shuffle: fc.option(fc.integer()),
  })
  .map(
    ({
      nodes: nodeCount,
      extra: extraEdges,
      parents,
      roots: initialCount,
      shuffle: shuffleSeed,
    }) => {
      const values = new ValueTable();
      const builder = new GraphBuilder(['pc', 'log', 'msgs'], values);
      const nodeIds = Array.from({ length: nodeCount }, (_, n) => n);
      if (shuffleSeed !== null)
        nodeIds.sort((a, b) => shuffleKey(a, shuffleSeed) - shuffleKey(b, shuffleSeed));
      for (let n = 0; n < nodeCount; n++) {
        const row = Int32Array.of(
          values.intern({ r1: n % 3, r2: ['idle', 'busy'][n % 2]! }),
          values.intern(Array.from({ length: n % 5 }, (_, i) => ({ slot: i, value: n % 7 }))),
          values.intern(new Set(Array.from({ length: n }, (_, i) => ({ type: 'm', bal: i })))),
        );
        builder.addState(nodeIds[n]!, row, n < initialCount);
      }
      const label = (actionIndex: number): number =>
        builder.label({
          action: `A${actionIndex}`,
          args: actionIndex > 1 ? [actionIndex, `r${actionIndex}`] : [],
        });
      for (let n = initialCount; n < nodeCount; n++) {
        const [parent, actionIndex] = parents[n]!;
        builder.addEdge(nodeIds[parent % n]!, label(actionIndex), nodeIds[n]!);
      }
      for (const [from, to, actionIndex] of extraEdges)
        builder.addEdge(nodeIds[from % nodeCount]!, label(actionIndex), nodeIds[to % nodeCount]!);
      return builder.finish();
    },
  );

function shuffleKey(n: number, seed: number): number {
  return Math.imul(n + 1, 0x9e3779b1 ^ seed) >>> 0;
}
