// Tests that the shipped Java classes are those of their sources.

import { beforeAll, describe, expect, it } from 'vitest';
import { zipEntries } from '../../../../../conformance/base/io/zipEntries.ts';
import { compiler, sourcesHash } from '../../../../../conformance/tla/tlc/javaClasses/compiled.ts';
import { launcherJar } from '../../../../../conformance/tla/tlc/launcher.ts';
import { testJar } from '../../../tlcPresent.ts';
import { hasToolchain } from '../../../toolchains.ts';
import { compileJar, hashSources, installedCompiler } from './compile.ts';

const advice = 'run `npm run java:compile`';
const filesOf = (jar: Buffer): Map<string, Buffer> =>
  zipEntries(jar, (name) => !name.endsWith('/'));
const shipped = filesOf(launcherJar());

describe('the shipped Java classes', () => {
  it('were compiled from the current sources', () => {
    expect(sourcesHash, advice).toBe(hashSources());
  });

  it('have the class file version of Java 25', () => {
    const majorVersions = [...shipped.values()].map((bytes) => bytes.readUInt16BE(6));
    expect(new Set(majorVersions)).toEqual(new Set([69]));
  });
});

describe.skipIf(!hasToolchain('java'))('javac', () => {
  let compiled: Map<string, Buffer>;

  beforeAll(async () => {
    compiled = filesOf(compileJar((await testJar()).path));
  });

  it('produces classes of the shipped names', () => {
    expect(new Set(compiled.keys()), advice).toEqual(new Set(shipped.keys()));
  });

  it('produces the shipped bytes', ({ skip }) => {
    skip(installedCompiler() !== compiler, `only ${compiler} is certain to write the same bytes`);
    expect(compiled, advice).toEqual(shipped);
  });
});
