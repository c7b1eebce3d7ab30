/** Changes each input of a cached verdict in turn, and checks that the cache key changes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  readModelInput,
  checkKey,
  checkpointKeys,
} from '../../../../conformance/checks/modelCheck/modelInput.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-key-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const originalFiles = {
  'Top.tla': '---- MODULE Top ----\nEXTENDS Low\n====\n',
  'Low.tla': '---- MODULE Low ----\nA == Top\n====\n',
  'Top.cfg': 'INIT Init\nNEXT Next\nPROPERTY Live\n',
};
const options = { workers: 1 };
const jar = {
  path: '',
  version: '2.18',
  sha256: 'a',
  source: 'cache',
  rolling: false,
  notes: [],
} as const;

/** Writes the files with these changes, and returns the keys of the verdict and of checkpoints. */
function computeKeys(
  change: Partial<typeof originalFiles>,
  checkOptions = options,
  tlcJar = jar,
  root = 'Top',
): string[] {
  for (const [name, text] of Object.entries({ ...originalFiles, ...change })) {
    writeFileSync(join(folder, name), text);
  }
  const module = join(folder, `${root}.tla`);
  const files = {
    module,
    cfg: join(folder, 'Top.cfg'),
    name: 'Top',
    libraryPaths: [],
    root: folder,
  };
  const model = readModelInput(files);
  return [checkKey(model, tlcJar, checkOptions), checkpointKeys(model, tlcJar)[0]!];
}

it('ignores comments, but does not reuse a verdict whose lines have moved', () => {
  const [verdict, checkpoint] = computeKeys({});
  const edited = (text: string): string[] =>
    computeKeys({ 'Low.tla': originalFiles['Low.tla'].replace('A == Top', text) });
  expect(edited('A == Top \\* why')).toEqual([verdict, checkpoint]);
  expect(edited('\\* why\nA == Top')).toEqual([expect.not.stringContaining(verdict!), checkpoint]);
});

it('includes every input that affects the verdict in the cache key', () => {
  const originalKeys = computeKeys({});
  expect(computeKeys({})).toEqual(originalKeys);
  const changedKeys = [
    computeKeys({ 'Top.tla': originalFiles['Top.tla'].replace('====', 'B == 1\n====') }),
    computeKeys({ 'Low.tla': originalFiles['Low.tla'].replace('====', 'B == 1\n====') }),
    computeKeys({ 'Top.cfg': `${originalFiles['Top.cfg']}INVARIANT B\n` }),
    computeKeys({}, options, { ...jar, sha256: 'b' } as unknown as typeof jar),
    computeKeys({}, options, jar, 'Low'),
  ];
  for (const index of [0, 1]) {
    expect(new Set([originalKeys, ...changedKeys].map((keyPair) => keyPair[index])).size).toBe(
      changedKeys.length + 1,
    );
  }
  expect(computeKeys({}, { workers: 2 })[0]).not.toBe(originalKeys[0]);
});
