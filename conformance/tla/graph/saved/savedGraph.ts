/**
 * The compact binary file format of a state graph, used by the cache and for replay on machines
 * without Java.
 *
 * A file consists of a magic string with the format version, the SHA-256 checksum of the rest, a
 * one-line JSON header (the hash of the spec and cfg, and the counts), and the Brotli-compressed
 * streams.
 *
 * Invariants:
 * - A decoded graph equals the encoded one, including the numbering and order of nodes and edges.
 * - A file that is corrupt or has another format causes a `GraphError`.
 */
import { createHash } from 'node:crypto';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { corruptGraphError, joinStreams, splitStreams } from './byteColumn.ts';
import type { StateGraph } from '../graph.ts';
import { GraphError } from '../graphError.ts';
import { readStreams, type SavedGraphCounts } from './savedGraphReader.ts';
import { writeStreams } from './savedGraphWriter.ts';
import { streamCount } from './stepPlan.ts';

const fileSignature = Buffer.from('bisim graph 1\n');
const digestBytes = 32;
const streamBytesMax = 2 ** 30;

interface EncodeOptions {
  /** The content hash of the spec and cfg from which the graph was generated. */
  readonly hash?: string | undefined;
  /**
   * `prefersSmallFile` (the default) suits long-lived files. `fast` suits the cache: it encodes more quickly,
   * but the file is larger.
   */
  readonly effort?: 'small' | 'fast' | undefined;
}

interface SavedGraphHeader extends SavedGraphCounts {
  readonly hash: string;
}

/** Serializes a state graph to Bisim's binary format. */
export function encodeGraph(graph: StateGraph, options: EncodeOptions = {}): Uint8Array {
  const prefersSmallFile = options.effort !== 'fast';
  // The writer chooses its predictors from a sample of states. Good ones save little in a small graph.
  const sampleSize = prefersSmallFile ? 2000 : Math.min(300, Math.ceil(graph.nodeCount / 100));
  const streams = joinStreams(writeStreams(graph, sampleSize));
  const body = brotliCompressSync(streams, {
    params: {
      [constants.BROTLI_PARAM_QUALITY]: prefersSmallFile ? 11 : 5,
      [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
      [constants.BROTLI_PARAM_SIZE_HINT]: streams.length,
    },
  });
  const { nodeCount, edgeCount, rawEdgeCount } = graph;
  const header: SavedGraphHeader = { hash: options.hash ?? '', nodeCount, edgeCount, rawEdgeCount };
  const payload = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), body]);
  return Buffer.concat([fileSignature, createHash('sha256').update(payload).digest(), payload]);
}

/** Returns the header of a saved graph. Throws if the file is corrupt. */
export function readSavedGraphHeader(bytes: Uint8Array): SavedGraphHeader {
  return verifyAndSplit(bytes).header;
}

/** Deserializes the output of {@link encodeGraph}. If given, `hash` must match the stored one. */
export function decodeGraph(
  bytes: Uint8Array,
  options: { hash?: string | undefined } = {},
): StateGraph {
  const { header, body } = verifyAndSplit(bytes);
  if (options.hash !== undefined && options.hash !== header.hash) {
    throw new GraphError(
      'other-spec',
      `the recording was made from another spec or cfg (hash ${header.hash}, now ${options.hash})`,
      'record the graph again on a machine with Java',
    );
  }
  try {
    const streams = brotliDecompressSync(body, { maxOutputLength: streamBytesMax });
    return readStreams(splitStreams(streams, streamCount), header);
  } catch (error) {
    throw error instanceof GraphError ? error : corruptGraphError(String(error), error);
  }
}

function verifyAndSplit(bytes: Uint8Array): { header: SavedGraphHeader; body: Buffer } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!buffer.subarray(0, fileSignature.length).equals(fileSignature)) {
    throw corruptGraphError('its file signature is missing or has another format version');
  }
  const payload = buffer.subarray(fileSignature.length + digestBytes);
  const digest = buffer.subarray(fileSignature.length, fileSignature.length + digestBytes);
  if (!createHash('sha256').update(payload).digest().equals(digest)) {
    throw corruptGraphError('its SHA-256 checksum does not match');
  }
  const end = payload.indexOf(10);
  return {
    header: parseHeader(payload.toString('utf8', 0, Math.max(0, end))),
    body: payload.subarray(end + 1),
  };
}

function parseHeader(text: string): SavedGraphHeader {
  let header: Partial<SavedGraphHeader>;
  try {
    header = JSON.parse(text) as Partial<SavedGraphHeader>;
  } catch (error) {
    throw corruptGraphError('its header is not valid JSON', error);
  }
  const { hash, nodeCount, edgeCount, rawEdgeCount } = header;
  const isCount = (n: unknown): n is number => Number.isSafeInteger(n) && (n as number) >= 0;
  if (
    typeof hash !== 'string' ||
    !isCount(nodeCount) ||
    !isCount(edgeCount) ||
    !isCount(rawEdgeCount)
  ) {
    throw corruptGraphError('its header lacks a hash or a count');
  }
  if (nodeCount > 2 ** 28 || edgeCount > 2 ** 30)
    throw corruptGraphError('the counts in its header are too large');
  return { hash, nodeCount, edgeCount, rawEdgeCount };
}
