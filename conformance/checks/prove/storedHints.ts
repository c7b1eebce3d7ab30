// Reads and writes SPEC.hints.json, which lists the solver attempts that proved each obligation. A
// hint only selects lemmas and solver options, and the solver still checks every query. A stale or
// damaged file can therefore cost time, but cannot make a false invariant pass.

import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { z } from 'zod';
import { UsageError } from '../../base/errors/usageError.ts';
import { writeAtomicallySync } from '../../base/io/writeAtomically.ts';
import { NotUtf8Error, readText } from '../../base/io/utf8.ts';
import type { Attempt, FoundHints, Hints } from './portfolio.ts';
import { prove, type Proof } from './prove.ts';
import type { ProofRequest } from './request.ts';
import type { ProofTools } from './run.ts';
import { writtenModule } from '../../tla/modules/extendedCopy.ts';

const schema = 'bisim.hints.1';
const fileBytesMax = 2 ** 24;
/** Bounds the time that one obligation can lose to stale hints. */
const attemptsMax = 16;

const storedAttempt = z.object({
  /** Absent if all lemmas are assumed. */
  uses: z.array(z.string()).optional(),
  rlimit: z.int32().positive(),
  strategy: z.int32().nonnegative(),
  triggers: z.boolean(),
});
type StoredAttempt = z.output<typeof storedAttempt>;

const hintsFile = z.object({
  schema: z.literal(schema),
  /** Keyed by the names of the invariants, and then by the id of the obligation. */
  proofs: z.record(z.string(), z.record(z.string(), z.array(storedAttempt).max(attemptsMax))),
});
type StoredProofs = Map<string, Record<string, StoredAttempt[]>>;

export const hintsPath = (module: string): string => `${module.replace(/\.tla$/, '')}.hints.json`;

/** Returns undefined if the file exists but cannot be used. */
export function readProofs(path: string): StoredProofs | undefined {
  if (!existsSync(path)) return new Map();
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > fileBytesMax) return undefined;
    return new Map(Object.entries(hintsFile.parse(JSON.parse(readText(path))).proofs));
  } catch (cause) {
    if (cause instanceof NotUtf8Error) throw cause;
    return undefined;
  }
}

const toAttempt = ({ uses, rlimit, strategy, triggers }: StoredAttempt): Attempt => ({
  ...(uses && { lemmas: uses }),
  rlimit,
  strategy,
  hasTriggerHints: triggers,
});

/** Drops repetitions, and puts the cheapest attempts first because every query tries them in order. */
function toStored(attempts: readonly Attempt[]): StoredAttempt[] {
  const stored = attempts.map(({ lemmas, rlimit, strategy = 0, hasTriggerHints = false }) => ({
    uses: lemmas && [...lemmas],
    rlimit,
    strategy,
    triggers: hasTriggerHints,
  }));
  const distinct = new Map(stored.map((each) => [JSON.stringify(each), each]));
  return [...distinct.values()].sort((a, b) => a.rlimit - b.rlimit).slice(0, attemptsMax);
}

/** Prints one line for each obligation, so that a diff shows which hints changed. */
function fileText(proofs: StoredProofs): string {
  const block = (entries: readonly (readonly [string, string])[], indent: string): string =>
    `{${entries.map(([key, text]) => `\n${indent}  ${JSON.stringify(key)}: ${text}`).join(',')}\n${indent}}`;
  const blocks = [...proofs].map(([invariants, obligations]) => {
    const lines = Object.entries(obligations).map(
      ([id, each]) => [id, JSON.stringify(each)] as const,
    );
    return [invariants, block(lines, '    ')] as const;
  });
  return `{\n  "schema": "${schema}",\n  "proofs": ${block(blocks, '  ')}\n}\n`;
}

function hintsOf(proofs: StoredProofs | undefined, key: string): Hints {
  const stored = Object.entries(proofs?.get(key) ?? {});
  return new Map(stored.map(([id, attempts]) => [id, attempts.map(toAttempt)]));
}

const keyOf = ({ invariants, ownInvariants = invariants }: ProofRequest): string =>
  ownInvariants.join(',');

export const readHints = (request: ProofRequest): Hints =>
  hintsOf(readProofs(hintsPath(writtenModule(request.source.module))), keyOf(request));

/** An unfinished proof replaces the hints of the obligations that it proved, and keeps all others. */
function mergeHints(stored: Hints, { attempts, open }: FoundHints): Hints {
  const merged = new Map(stored);
  for (const [id, found] of attempts)
    merged.set(id, open.has(id) ? [...found, ...(stored.get(id) ?? [])] : found);
  return merged;
}

/** Reads the file again, because another proof of the module may have saved its hints meanwhile. */
function saveHints(path: string, key: string, found: FoundHints, isProved: boolean): void {
  const proofs = new Map(readProofs(path));
  const hints = isProved ? found.attempts : mergeHints(hintsOf(proofs, key), found);
  proofs.set(key, Object.fromEntries([...hints].map(([id, each]) => [id, toStored(each)])));
  try {
    writeAtomicallySync(path, fileText(proofs));
  } catch (error) {
    const message = `the hints cannot be written to ${path} (${(error as NodeJS.ErrnoException).code})`;
    throw new UsageError('hints', message, 'Make that path writable, or do not save hints.');
  }
}

/** Whether the stored attempts of some obligation did not suffice. */
function isStale(stored: Hints, used: Hints): boolean {
  const texts = (attempts: readonly Attempt[]): string[] =>
    toStored(attempts).map((each) => JSON.stringify({ ...each, rlimit: undefined }));
  return [...used].some(
    ([id, attempts]) =>
      stored.has(id) && texts(attempts).some((each) => !texts(stored.get(id)!).includes(each)),
  );
}

/**
 * Proves with the hints that are stored beside the spec. With `shouldSave`, a successful proof
 * replaces the hints for its invariants. Any other, even an interrupted one, adds what it proved.
 */
export async function proveWithStoredHints(
  request: ProofRequest,
  tools: ProofTools,
  shouldSave = false,
): Promise<Proof> {
  const path = hintsPath(writtenModule(request.source.module));
  const [name, key] = [basename(path), keyOf(request)];
  const proofs = readProofs(path);
  const hints = hintsOf(proofs, key);
  let savedCount = 0;
  const onHints = (found: FoundHints): void => {
    savedCount = shouldSave ? found.attempts.size : 0;
    if (savedCount > 0) saveHints(path, key, found, false);
  };
  const proof = await prove({ ...request, hints, prefersCores: shouldSave }, { ...tools, onHints });
  const { notes } = proof.report;
  const used = proof.verdict === 'proved' ? proof.hints : undefined;
  if (shouldSave && used !== undefined) {
    saveHints(path, key, used, true);
    notes.push(`The hints were saved to ${name}.`);
  } else if (savedCount > 0) notes.push(`The hints for what was proved were saved to ${name}.`);
  else if (shouldSave)
    notes.push('No hints were saved, because nothing that needs one was proved.');
  else if (proofs === undefined)
    notes.push(`${name} is not a valid hint file and was ignored. Replace it with --save-hints.`);
  else if (used !== undefined && isStale(hints, used.attempts))
    notes.push(`Some hints in ${name} are out of date. Update them with --save-hints.`);
  return proof;
}
