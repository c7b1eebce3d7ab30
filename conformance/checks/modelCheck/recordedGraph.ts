/**
 * Reads and writes recorded state graphs, which let replay run without Java. They are stored in
 * recorded/<model>.graph next to the spec. A recording contains the hash of its spec and cfg, and
 * the result of the TLC run that produced it.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { attempt } from '../../base/errors/attempt.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import { encodeGraph, readSavedGraphHeader } from '../../tla/graph/saved/savedGraph.ts';
import { modelHash, type Model } from '../../project/config/project.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { writeAtomically } from '../../base/io/writeAtomically.ts';
import type { ModelCheckResult } from './modelGraph.ts';
import { positionedText } from '../../tla/modules/significantText.ts';
import { hashFiles, hashParts } from '../../base/cache/contentHash.ts';
import type { SpecFiles } from '../../project/config/specFiles.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { modelWarningText } from '../../results/model/modelWarning.ts';

/** Larger models are not recorded, because recordings are committed to version control. */
export const recordedStatesMax = 50_000;

const magic = Buffer.from('bisimr1\n');

const headerSchema = z.object({
  hash: z.string(),
  positionedHash: z.string().optional(),
  facts: z.object({
    verdict: z.enum(['ok', 'violation', 'error', 'unknown']),
    distinct: z.number(),
    generated: z.number(),
    depth: z.number(),
    seconds: z.number(),
    constants: z.record(z.string(), z.string()),
    parameterNames: z.record(z.string(), z.array(z.string())),
    boundedLeaves: z.union([z.boolean(), z.object({ deadlocks: z.array(z.number()) })]),
    warnings: z.array(z.string()).exactOptional(),
  }),
});

type RecordedFacts = Omit<ModelCheckResult, 'problems'> & { readonly warnings?: readonly string[] };

interface Recording {
  readonly hash: string;
  /** Present if there are warnings, which may cite lines. */
  readonly positionedHash?: string | undefined;
  /** The verdict, statistics and constants of the TLC run. */
  readonly facts: RecordedFacts;
  /** The encoded graph, for `decodeGraph`. */
  readonly graph: Uint8Array;
}

export function recordingPath({ module, name }: Pick<Model, 'module' | 'name'>): string {
  return join(dirname(module), 'recorded', `${name}.graph`);
}

export function readRecording(path: string, bytes: Buffer): Recording {
  const headerEnd = bytes.indexOf(10, magic.length);
  if (!bytes.subarray(0, magic.length).equals(magic) || headerEnd < 0)
    throw corruptRecordingError(path);
  try {
    const header = headerSchema.parse(JSON.parse(bytes.toString('utf8', magic.length, headerEnd)));
    const graph = bytes.subarray(headerEnd + 1);
    // Compare the two copies of the model's hash, because only the graph has a checksum, and some
    // callers use the header without decoding the graph.
    if (readSavedGraphHeader(graph).hash !== header.hash)
      throw new Error('the header and the graph have different hashes');
    return { ...header, graph };
  } catch (cause) {
    throw corruptRecordingError(path, cause);
  }
}

/** Returns undefined if the recording is of another spec or cfg. */
export function currentFacts(
  { hash, positionedHash, facts }: Recording,
  files: SpecFiles,
): RecordedFacts | undefined {
  const { root, module, cfg, libraryPaths: libraries } = files;
  if (hash !== modelHash({ root, libraries }, files)) {
    // Releases up to 0.3 hashed the comments too.
    const parts = [specClosure(module, libraries).files, [cfg]].map((each) =>
      hashFiles(root, each),
    );
    return hash === hashParts(parts) ? facts : undefined;
  }
  if (!facts.warnings || positionedHash === modelHash({ root, libraries }, files, positionedText))
    return facts;
  const moved =
    'the model had warnings when it was recorded, but its lines have since moved: run bisim verify where there is Java to see them';
  return { ...facts, warnings: [moved] };
}

export function hasCurrentRecording(files: SpecFiles): boolean {
  const path = recordingPath(files);
  return attempt(() => currentFacts(readRecording(path, readFileSync(path)), files)) !== undefined;
}

function corruptRecordingError(path: string, cause?: unknown): UsageError {
  const advice =
    'Take the file from version control again, or run bisim verify --record where there is Java.';
  return new UsageError('bad-recording', `${path} is not a recorded graph`, advice, cause);
}

/**
 * Writes a recording. The run time is stored as 0, so that equal graphs produce identical files.
 */
export async function writeRecording(
  model: Model,
  { problems = [], ...facts }: ModelCheckResult,
  graph: StateGraph,
): Promise<void> {
  const path = recordingPath(model);
  const warnings = problems.length > 0 ? problems.map(modelWarningText) : undefined;
  const header = JSON.stringify({
    hash: model.hash,
    positionedHash: warnings && model.positionedHash,
    facts: { ...facts, seconds: 0, warnings },
  });
  const bytes = Buffer.concat([
    magic,
    Buffer.from(`${header}\n`),
    encodeGraph(graph, { hash: model.hash }),
  ]);
  makeFolder(dirname(path));
  await writeAtomically(path, bytes);
}
