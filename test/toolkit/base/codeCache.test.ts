/** V8 accepts cached code for any source of the same length, so the result shows which code has run. */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import {
  readCheckedEntry,
  writeCheckedEntry,
} from '../../../conformance/base/cache/checkedEntry.ts';
import { callCached } from '../../../conformance/base/cache/codeCache.ts';

let folder: string;
let entry: string;
let calls = 0;

function run(word: string, version = '1'): unknown {
  // V8 remembers what it has compiled in this thread, so each call needs a source of its own.
  const source = `(function () { return '${word}'; }) // ${1_000 + calls++}`;
  return callCached({ name: 'word', version, source, filename: 'word.js' }, []);
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-code-'));
  vi.stubEnv('BISIM_CACHE', folder);
  run('old');
  entry = join(folder, 'transpiled', readdirSync(join(folder, 'transpiled'))[0]!);
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

it('runs the cached code of the same version, and does not write it again', () => {
  const { ino } = statSync(entry);
  expect(run('new')).toBe('old');
  expect(statSync(entry).ino).toBe(ino);
});

it('replaces the entry of another version', () => {
  expect(run('new', '2')).toBe('new');
  expect(readdirSync(join(folder, 'transpiled'))).toHaveLength(1);
});

const spoilers = {
  'is truncated': () => writeFileSync(entry, readFileSync(entry).subarray(0, -8)),
  'is empty': () => writeFileSync(entry, ''),
  'has a changed byte': () =>
    writeFileSync(entry, readFileSync(entry, 'latin1').replace('old', 'odd'), 'latin1'),
  'others may write': () => chmodSync(entry, 0o664),
  'is a named pipe': () => {
    rmSync(entry);
    execFileSync('mkfifo', [entry]);
  },
  'another V8 has written': () => {
    const content = readCheckedEntry(entry)!;
    // Our hash of the source is followed by V8's magic number, and then by the hash of its version.
    content[64 + 4]! ^= 1;
    writeCheckedEntry(entry, content);
  },
};

it.each(Object.entries(spoilers))('ignores and replaces an entry that %s', (_, spoil) => {
  spoil();
  expect(run('new')).toBe('new');
  expect(run('end')).toBe('new');
});

it.runIf(process.getuid?.() === 0)('ignores the entry of another user (needs root)', () => {
  chownSync(entry, 1, 1);
  expect(run('new')).toBe('new');
});

it('works with a cache that cannot be written', () => {
  vi.stubEnv('BISIM_CACHE', join(entry, 'below a file'));
  expect(run('new')).toBe('new');
});
