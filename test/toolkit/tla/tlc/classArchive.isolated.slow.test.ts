// Tests the JVM's class data sharing archive, which Bisim caches so that TLC starts faster.

import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { classArchive, classPathOf } from '../../../../conformance/tla/tlc/classArchive.ts';
import { findJava } from '../../../../conformance/tla/tlc/java.ts';
import { runTlc, type TlcOptions } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava, testJar, specs } from '../../tlcPresent.ts';

const model: TlcOptions = {
  module: join(specs, 'Kinds.tla'),
  cfg: 'CONSTANT Limit = 3\nSPECIFICATION Spec\nCHECK_DEADLOCK FALSE\n',
  timeoutMs: 120_000,
  memoryMb: 256,
  tiny: true,
};

describe.skipIf(!hasJava)('the class archive, with an empty cache', () => {
  let folder: string;
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'bisim-archive-'));
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
    vi.stubEnv('BISIM_CACHE', join(folder, 'cache'));
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    vi.useRealTimers();
    rmSync(folder, { recursive: true });
  });

  it('is tried only once with a Java that cannot write it', { tags: 'full' }, async () => {
    const script = `#!/bin/sh
case "$*" in *ArchiveClassesAtExit*) echo refused >> '${folder}/log'; exit 1;; esac
exec '${(await findJava()).path}' "$@"`;
    mkdirSync(join(folder, 'bin'));
    writeFileSync(join(folder, 'bin/java'), script, { mode: 0o755 });
    writeFileSync(join(folder, 'release'), 'JAVA_VERSION="25.0.1"');
    vi.stubEnv('JAVA_HOME', folder);
    expect(await runTlc(model)).toMatchObject({ verdict: 'ok', distinct: 7 });
    expect(readFileSync(join(folder, 'log'), 'utf8')).toBe('refused\n');
    const laterArchive = await classArchive({
      jar: await testJar(),
      java: await findJava(),
      folder,
      write: true,
    });
    expect(laterArchive.flags).toEqual([]);
  });

  it('does not prevent TLC from starting if the cache cannot be written', async () => {
    writeFileSync(join(folder, 'cache'), 'a file');
    expect(await runTlc(model)).toMatchObject({ verdict: 'ok', distinct: 7 });
  });

  it('does not break a run that allows Java overrides', { tags: 'full' }, async () => {
    expect(await runTlc({ ...model, allowOverrides: true })).toMatchObject({ verdict: 'ok' });
  });

  it('serves every link to the same jar and cache, with the same class path', async () => {
    const java = { path: 'java', version: '25.0.1', major: 25 };
    const jar = await testJar();
    writeFileSync(join(folder, 'classes.jsa'), 'classes');
    const written = await classArchive({ jar, java, folder, write: true });
    await written.saveToCache();
    await written.release();
    const classPath = await classPathOf(jar, folder);

    const linkedJar = { ...jar, path: join(folder, 'linked.jar') };
    symlinkSync(jar.path, linkedJar.path);
    symlinkSync(join(folder, 'cache'), join(folder, 'linked'));
    vi.stubEnv('BISIM_CACHE', join(folder, 'linked'));

    expect((await classArchive({ jar: linkedJar, java, folder, write: true })).writes).toBe(false);
    expect(await classPathOf(linkedJar, folder)).toBe(classPath);
  });

  it('is written by one of the runs that start together, and by another if that is killed', async () => {
    const java = { path: 'java', version: '25.0.1', major: 25 };
    const options = { jar: await testJar(), java, folder, write: true };
    const archives = await Promise.all(Array.from({ length: 8 }, () => classArchive(options)));
    expect(archives.filter(({ writes }) => writes)).toHaveLength(1);
    vi.setSystemTime(Date.now() + 3_600_000);
    expect((await classArchive(options)).writes).toBe(true);
  });

  it('is used while intact and rewritten once damaged', async () => {
    const java = { path: 'java', version: '25.0.1', major: 25 };
    const options = { jar: await testJar(), java, folder, write: true };
    writeFileSync(join(folder, 'classes.jsa'), 'classes');
    const written = await classArchive(options);
    await written.saveToCache();
    await written.release();
    const [flag = ''] = (await classArchive(options)).flags;
    expect(flag).toContain('-XX:SharedArchiveFile=');
    truncateSync(flag.replace('-XX:SharedArchiveFile=', ''), 3);
    expect((await classArchive({ ...options, write: false })).flags).toEqual([]);
    expect((await classArchive(options)).writes).toBe(true);
  });
});
