/**
 * Runs the toolkit's large scripts from V8's code cache, so that a thread need not compile them again.
 * Node's own compile cache would also hold users' code, which then has no
 * counters for coverage.
 *
 * Invariant: the cache only saves time. V8 itself compares little more than the length of the source,
 * and may crash on damaged data, so it gets only intact entries of this source, this Node and these flags.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { attempt } from '../errors/attempt.ts';
import { cacheFolder } from './cacheFolder.ts';
import { readCheckedEntry, writeCheckedEntry } from './checkedEntry.ts';
import { hashParts } from './contentHash.ts';

interface CachedScript {
  /** Scripts with the same name replace each other in the cache. */
  readonly name: string;
  /** Changes whenever the source does. */
  readonly version: string;
  /** A function expression. */
  readonly source: string;
  /** Shown in stack traces. */
  readonly filename: string;
  /** Called before an entry is written, because that holds only the functions that have run. */
  readonly warmUp?: () => void;
}

/** Calls the function of a script, and returns its result. */
export function callCached(
  { name, version, source, filename, warmUp }: CachedScript,
  args: readonly unknown[],
): unknown {
  const path = entryPath(name);
  const header = Buffer.from(hashParts([version]));
  const entry = path === undefined ? undefined : readCheckedEntry(path);
  const isCurrent = entry !== undefined && header.equals(entry.subarray(0, header.length));
  const cachedData = isCurrent ? entry.subarray(header.length) : undefined;
  const script = new Script(source, { filename, cachedData });
  const result = (script.runInThisContext() as (...args: unknown[]) => unknown)(...args);
  if (path !== undefined && (!isCurrent || script.cachedDataRejected === true)) {
    warmUp?.();
    writeCheckedEntry(path, Buffer.concat([header, script.createCachedData()]));
  }
  return result;
}

/** Undefined if there is no cache folder, as with a relative one in a deleted working directory. */
function entryPath(name: string): string | undefined {
  const engine = `${process.version} ${process.arch} ${cachedDataVersionTag()}`;
  return attempt(() => join(cacheFolder('transpiled'), hashParts(['code', name, engine])));
}

/** Runs the body of a chunk of the bundle, which scripts/build/cachedChunks.js has made a script. */
export function runChunk(url: URL, imports: readonly unknown[]): unknown {
  const bytes = readFileSync(url);
  const source = bytes.toString('utf8');
  return callCached(
    { name: url.href, version: hashParts([bytes]), source, filename: url.href },
    imports,
  );
}
