/**
 * Exports a state graph for other tools, as DOT, JSON, JSON Lines or Bisim's own binary format. The
 * file is written atomically. The text formats are streamed, so their memory use is small however
 * large the graph is.
 */
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { extname } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type StateGraph, stateText } from '../../../tla/graph/graph.ts';
import { encodeGraph } from '../../../tla/graph/saved/savedGraph.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { writeAtomically } from '../../../base/io/writeAtomically.ts';
import type { StateText } from '../../../tla/value/stepText.ts';

const formats = ['.dot', '.json', '.ndjson', '.bisim'] as const;
const chunkChars = 1 << 16;

export function requireGraphFormat(path: string): (typeof formats)[number] {
  const format = formats.find((each) => each === extname(path));
  if (format !== undefined) return format;
  throw new UsageError(
    'graph-format',
    `${path} does not have the extension of a supported format`,
    `Use one of ${formats.join(', ')} (.bisim is a compact recording).`,
  );
}

export async function writeGraphFile(path: string, graph: StateGraph, hash: string): Promise<void> {
  const format = requireGraphFormat(path);
  await writeAtomically(path, async (temporaryPath) => {
    const file = createWriteStream(temporaryPath, { flags: 'wx' });
    await once(file, 'open');
    if (format === '.bisim') await pipeline([encodeGraph(graph, { hash })], file);
    else await pipeline(Readable.from(chunks(writers[format](graph))), file);
  });
}

/** Batches lines into chunks, because one write per line would take ten times as long. */
function* chunks(pieces: Iterable<string>): Generator<string> {
  let chunk = '';
  for (const piece of pieces) {
    chunk += piece;
    if (chunk.length < chunkChars) continue;
    yield chunk;
    chunk = '';
  }
  yield chunk;
}

interface GraphTexts {
  readonly state: (node: number) => StateText;
  readonly labels: readonly { readonly action: string; readonly args: readonly string[] }[];
}

function formatGraph(graph: StateGraph): GraphTexts {
  const { values, labels } = graph;
  return {
    state: (node) => stateText(graph, node),
    labels: labels.map(({ action, args }) => ({
      action,
      args: args.map((arg) => values.format(values.intern(arg))),
    })),
  };
}

function* edgesOf(graph: StateGraph): Generator<[from: number, to: number, label: number]> {
  for (let node = 0; node < graph.nodeCount; node += 1) {
    for (let edge = graph.edgeOffset[node]!; edge < graph.edgeOffset[node + 1]!; edge += 1) {
      yield [node, graph.edgeTarget[edge]!, graph.edgeLabel[edge]!];
    }
  }
}

const writers = {
  *'.dot'(graph: StateGraph): Generator<string> {
    const { state, labels } = formatGraph(graph);
    const initial = new Set(graph.initial);
    yield 'digraph states {\n  node [shape=box, fontname=monospace];\n';
    for (let node = 0; node < graph.nodeCount; node += 1) {
      const lines = Object.entries(state(node)).map(([name, value]) => `${name} = ${value}`);
      const filled = initial.has(node) ? ', style=filled' : '';
      // In DOT, \l ends a left-aligned line. The values are escaped before it is inserted.
      yield `  ${node} [label="${lines.map(escapeDot).join('\\l')}\\l"${filled}];\n`;
    }
    const labelTexts = labels.map(({ action, args }) =>
      escapeDot(args.length === 0 ? action : `${action}(${args.join(', ')})`),
    );
    for (const [from, to, label] of edgesOf(graph))
      yield `  ${from} -> ${to} [label="${labelTexts[label]}"];\n`;
    yield '}\n';
  },

  *'.json'(graph: StateGraph): Generator<string> {
    const { state, labels } = formatGraph(graph);
    yield `{"schema":"bisim.stategraph.1","variables":${JSON.stringify(graph.variables)}`;
    yield `,"initial":${JSON.stringify([...graph.initial])},"labels":${JSON.stringify(labels)}`;
    yield ',"states":[';
    for (let node = 0; node < graph.nodeCount; node += 1) {
      yield `${node === 0 ? '' : ','}\n${JSON.stringify(state(node))}`;
    }
    yield '],"edges":[';
    let comma = '';
    for (const edge of edgesOf(graph)) {
      yield `${comma}\n[${edge.join(',')}]`;
      comma = ',';
    }
    yield ']}\n';
  },

  *'.ndjson'(graph: StateGraph): Generator<string> {
    const { state, labels } = formatGraph(graph);
    const initial = new Set(graph.initial);
    for (let id = 0; id < graph.nodeCount; id += 1) {
      const line = { state: id, initial: initial.has(id), values: state(id) };
      yield `${JSON.stringify(line)}\n`;
    }
    for (const [from, to, label] of edgesOf(graph)) {
      yield `${JSON.stringify({ from, to, ...labels[label]! })}\n`;
    }
  },
};

const escapeDot = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('"', '\\"');
