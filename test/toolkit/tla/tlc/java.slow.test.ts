import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findJava, readJavaVersion } from '../../../../conformance/tla/tlc/java.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'bisim-java-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** Writes a fake `java` that prints the given version text, and returns its directory. */
async function fakeJava(name: string, output: string): Promise<string> {
  const bin = join(folder, name, 'bin');
  await mkdir(bin, { recursive: true });
  await writeFile(join(bin, 'java'), `#!/bin/sh\necho '${output}' >&2\n`);
  await chmod(join(bin, 'java'), 0o755);
  return bin;
}

describe('findJava', () => {
  it('says what to install if there is no Java', async () => {
    await expect(
      findJava({ environment: { PATH: folder, BISIM_JRE: 'off' } }),
    ).rejects.toMatchObject({
      name: 'EnvironmentError',
      code: 'no-java',
      next: expect.stringContaining('Install Java 25'),
    });
  });

  it('reports the version of a Java that is too old', async () => {
    const bin = await fakeJava('old', 'java version "1.8.0_392"');
    await expect(findJava({ environment: { PATH: bin, BISIM_JRE: 'off' } })).rejects.toMatchObject({
      code: 'java-too-old',
      message: expect.stringContaining('1.8.0_392'),
    });
  });

  it('skips an old Java and a broken one, and finds a usable one', async () => {
    const old = await fakeJava('old', 'openjdk version "24.0.2"');
    const broken = await fakeJava('mute', 'Segmentation fault');
    const good = await fakeJava('good', 'openjdk version "25.0.1" 2025-10-21');
    const java = await findJava({ environment: { PATH: [old, broken, good].join(':') } });
    expect(java).toEqual({ path: join(good, 'java'), version: '25.0.1', major: 25 });
  });

  it('prefers JAVA_HOME to PATH', async () => {
    const home = await fakeJava('home', 'openjdk version "25.0.1"');
    const path = await fakeJava('path', 'openjdk version "26.0.1"');
    const environment = { PATH: path, JAVA_HOME: join(home, '..') };
    expect((await findJava({ environment })).version).toBe('25.0.1');
  });

  it('reads the version from the release file without starting Java', async () => {
    const bin = await fakeJava('whole', 'Segmentation fault');
    const release =
      'IMPLEMENTOR="Debian"\nJAVA_RUNTIME_VERSION="25.0.3+9"\nJAVA_VERSION="25.0.3"\n';
    await writeFile(join(bin, '../release'), release);
    const java = await findJava({ environment: { PATH: bin } });
    expect(java).toEqual({ path: join(bin, 'java'), version: '25.0.3', major: 25 });
  });

  it('reports a Java that does not print its version', async () => {
    const bin = await fakeJava('mute', 'Segmentation fault');
    await expect(findJava({ environment: { PATH: bin, BISIM_JRE: 'off' } })).rejects.toMatchObject({
      code: 'no-java',
      message: expect.stringContaining('did not answer'),
    });
  });

  it.each([
    ['openjdk version "17.0.15" 2025-04-15', 17],
    ['openjdk version "25.0.5.1" 2026-11-17 LTS', 25],
    ['java version "1.8.0_392"', 8],
    ['openjdk version "21-ea" 2023-09-19', 21],
    ['openjdk version "11.0.22+7" 2024', 11],
  ])('reads %s', (text, major) => {
    expect(readJavaVersion(text)?.major).toBe(major);
  });
});
