// Manages an AppCDS (class data sharing) archive of TLC's classes, which saves about 0.15 s per JVM
// start. The first run writes it on exit. The archive must never fail a run: a damaged archive is
// replaced, and a Java that cannot write one runs without it.

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, realpath, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { writeAtomically } from '../../base/io/writeAtomically.ts';
import type { Jar } from './jar.ts';
import type { Java } from './java.ts';
import { launcherJar } from './launcher.ts';

/**
 * Java rejects an archive if the modification time of a jar has changed, so the launcher jar is
 * always written with this time.
 */
const fixedMtime = new Date('2020-01-01T00:00:00Z');
/** After this long, a run that has begun to write the archive is assumed to have been killed. */
const claimMs = 60_000;

export interface ClassArchive {
  readonly flags: readonly string[];
  /** Whether the run writes the archive on exit. */
  readonly writes: boolean;
  /** Caches the archive that the run wrote, if any. */
  saveToCache(): Promise<void>;
  /** Records that this Java cannot write an archive, so that later runs do not try. */
  disable(): Promise<void>;
  /** Lets another run write the archive, if this one has not. */
  release(): Promise<void>;
}

export const noArchive: ClassArchive = {
  flags: [],
  writes: false,
  saveToCache: () => Promise.resolve(),
  disable: () => Promise.resolve(),
  release: () => Promise.resolve(),
};

/**
 * An archive records the class path that wrote it, and Java ignores it once one of those paths is gone.
 * Real paths let it serve every link to the same jars, and outlive them.
 */
async function withoutLinks(path: string): Promise<string> {
  const realPath = await realpath(path).catch(() => path);
  return realPath.includes(delimiter) ? path : realPath;
}

/**
 * The path of the cached archive. It depends on everything that Java validates an archive against,
 * such as the jar's modification time, so that Java is never given one that it would reject.
 */
async function archivePath(jar: Jar, java: Java, environment: NodeJS.ProcessEnv): Promise<string> {
  const { mtimeMs } = await stat(jar.path);
  const jarPath = await withoutLinks(jar.path);
  const key = [jar.sha256, jarPath, mtimeMs, java.path, java.version, crc32(launcherJar())].join(
    '\n',
  );
  const name = createHash('sha256').update(key).digest('hex').slice(0, 32);
  return join(cacheFolder('classes', environment), `${name}.jsa`);
}

/**
 * Verifies the archive's checksum. Java crashes on a truncated archive, even with
 * -XX:+VerifySharedSpaces.
 */
async function isIntact(path: string): Promise<boolean> {
  try {
    return (await readFile(`${path}.crc`, 'utf8')) === String(crc32(await readFile(path)));
  } catch {
    return false;
  }
}

/** Replaces the file atomically. A full or read-only cache only costs later runs the speedup. */
async function store(path: string, content: string | Buffer): Promise<void> {
  try {
    makeFolder(dirname(path));
    await writeAtomically(path, async (temporary) => {
      await writeFile(temporary, content);
      await utimes(temporary, fixedMtime, fixedMtime);
    });
  } catch {
    // The next run tries again.
  }
}

/**
 * The class path of TLC's jar and of the launcher, a small jar with our main classes.
 * Every JVM that uses the archive needs the same class path. The launcher is written into `folder`
 * if it cannot be cached.
 */
export async function classPathOf(jar: Jar, folder: string): Promise<string> {
  const bytes = launcherJar();
  const cachedPath = join(cacheFolder('classes'), `launcher-${crc32(bytes).toString(16)}.jar`);
  const isCached = async (): Promise<boolean> =>
    bytes.equals(await readFile(cachedPath).catch(() => Buffer.of()));
  if (!(await isCached())) await store(cachedPath, bytes);
  const path =
    !cachedPath.includes(delimiter) && (await isCached())
      ? cachedPath
      : join(folder, 'launcher.jar');
  if (path !== cachedPath) await writeFile(path, bytes);
  return [await withoutLinks(jar.path), await withoutLinks(path)].join(delimiter);
}

/**
 * Chooses one writer among the runs that start together, because writing costs more than a small
 * search. Two writers would only waste time, so replacing an expired claim need not be atomic.
 */
async function claimWriting(path: string): Promise<boolean> {
  try {
    makeFolder(dirname(path));
    const claim = await stat(path).catch(() => undefined);
    if (claim !== undefined && Math.abs(Date.now() - claim.mtimeMs) > claimMs) await rm(path);
    await writeFile(path, '', { flag: 'wx' });
    return true;
  } catch {
    return false;
  }
}

/** Returns the JVM flags for this run, which either use the archive or write it into `folder`. */
export async function classArchive(options: {
  jar: Jar;
  java: Java;
  folder: string;
  /**
   * Whether this run may write the archive. Only a full TLC run loads all the classes that matter.
   */
  write: boolean;
  environment?: NodeJS.ProcessEnv;
}): Promise<ClassArchive> {
  const cachedPath = await archivePath(
    options.jar,
    options.java,
    options.environment ?? process.env,
  );
  // Java would read such a path as a list of archives.
  if (cachedPath.includes(delimiter)) return noArchive;
  // Java would report on stdout that the run's --add-opens differs from that of its base archive.
  const quietFlag = '-Xlog:disable';
  if (await isIntact(cachedPath)) {
    return {
      ...noArchive,
      flags: [`-XX:SharedArchiveFile=${cachedPath}`, '-Xshare:auto', quietFlag],
    };
  }
  const disabledMarkerPath = `${cachedPath}.disabled`;
  if (!options.write || existsSync(disabledMarkerPath)) return noArchive;
  const claimPath = `${cachedPath}.writing`;
  if (!(await claimWriting(claimPath))) return noArchive;
  const outputPath = join(options.folder, 'classes.jsa');
  return {
    flags: [`-XX:ArchiveClassesAtExit=${outputPath}`, quietFlag],
    writes: true,
    saveToCache: async (): Promise<void> => {
      const bytes = await readFile(outputPath).catch(() => undefined);
      if (bytes === undefined) return;
      await store(cachedPath, bytes);
      await store(`${cachedPath}.crc`, String(crc32(bytes)));
    },
    disable: () => store(disabledMarkerPath, ''),
    release: () => rm(claimPath).catch(() => undefined),
  };
}
