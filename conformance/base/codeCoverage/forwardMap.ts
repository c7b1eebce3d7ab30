/** Reads a source map in the unusual direction: from a source to the code that was made of it. */
import { decode, type SourceMapSegment } from '@jridgewell/sourcemap-codec';
import { partitionPoint } from '../collections/partitionPoint.ts';
import type { TextSpan } from './sourceBlocks.ts';

/** The offsets in the output of the tokens in a span of the source, in ascending order. */
export type ForwardMap = (span: TextSpan) => number[];

function lineStartsOf(text: string): number[] {
  const breaks = [...text.matchAll(/\r\n|[\n\r\u2028\u2029]/g)];
  return [0, ...breaks.map((found) => found.index + found[0].length)];
}

/** A build for ES5 moves the variables of branches into one `var a, b;`, which always runs. */
function hoistedNamesIn(output: string): Set<number> {
  const lists = [...output.matchAll(/(?<=\bvar )[\w$, ]+;/g)];
  return new Set(
    lists.flatMap((list) =>
      [...list[0].matchAll(/[\w$]+/g)].map(({ index }) => list.index + index),
    ),
  );
}

/** The code that a compiler wrote, with the `mappings` of its source map. */
export class MappedOutput {
  readonly #segmentsBySource = new Map<number, { offset: number; segment: SourceMapSegment }[]>();
  /** The output from its last mapping on. */
  readonly tail: string;

  constructor(output: string, mappings: string) {
    const hoisted = hoistedNamesIn(output);
    const lineStarts = lineStartsOf(output);
    let lastOffset = 0;
    for (const [line, segments] of decode(mappings).entries()) {
      for (const segment of segments) {
        const [column, source] = segment;
        if (source === undefined) continue;
        if (line >= lineStarts.length) throw new Error('its source map belongs to another build');
        lastOffset = lineStarts[line]! + column;
        // esbuild maps a statement at the start of its indentation.
        while (output[lastOffset] === ' ' || output[lastOffset] === '\t') lastOffset += 1;
        // Compilers also map the end of a node, which may lie outside the code of its block.
        const isToken = /[^\s;,)]/.test(output[lastOffset] ?? '');
        if (!isToken || hoisted.has(lastOffset)) continue;
        if (!this.#segmentsBySource.has(source)) this.#segmentsBySource.set(source, []);
        this.#segmentsBySource.get(source)!.push({ offset: lastOffset, segment });
      }
    }
    this.tail = output.slice(lastOffset);
  }

  /** `source` is an index into the map's sources, and `text` the content of that file. */
  mapFrom(source: number, text: string): ForwardMap {
    const lineStarts = lineStartsOf(text);
    const pairs = (this.#segmentsBySource.get(source) ?? [])
      .map(({ offset, segment: [, , line, column] }) => ({
        from: (lineStarts[line!] ?? text.length) + column!,
        to: offset,
      }))
      .sort((a, b) => a.from - b.from);
    const indexAt = (offset: number): number => partitionPoint(pairs, ({ from }) => from < offset);
    return ({ start, end }) =>
      pairs
        .slice(indexAt(start), indexAt(end))
        .map(({ to }) => to)
        .sort((a, b) => a - b);
  }
}
