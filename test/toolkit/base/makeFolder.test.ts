import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { makeFolder } from '../../../conformance/base/io/makeFolder.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-folders-'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('makeFolder', () => {
  it('creates all missing folders and returns the topmost', () => {
    expect(makeFolder(join(folder, 'a/b/c'))).toBe(join(folder, 'a'));
    expect(existsSync(join(folder, 'a/b/c'))).toBe(true);
    expect(makeFolder(join(folder, 'a/b/c'))).toBeUndefined();
  });

  it('throws if a file is in the place of a folder', () => {
    writeFileSync(join(folder, 'file'), '');
    expect(() => makeFolder(join(folder, 'file'))).toThrow('EEXIST');
    expect(() => makeFolder(join(folder, 'file/below'))).toThrow('ENOTDIR');
  });

  it.skipIf(process.platform !== 'linux')(
    'throws instead of looping in /proc, where folders cannot be created',
    () => {
      expect(() => makeFolder('/proc/1/none/below')).toThrow('ENOENT');
    },
  );
});
