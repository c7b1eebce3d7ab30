/** Changes each input of a cached verdict in turn, and checks that the cache key changes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readModelInput, checkKey, searchKey } from '../../../conformance/check/modelInput.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-key-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const before = {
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

function keys(change: Partial<typeof before>, o = options, j = jar, root = 'Top'): string[] {
  for (const [name, text] of Object.entries({ ...before, ...change })) {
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
  return [checkKey(model, j, o), searchKey(model, j)];
}

it('includes every input that affects the verdict in the cache key', () => {
  const first = keys({});
  expect(keys({})).toEqual(first);
  const other = [
    keys({ 'Top.tla': `${before['Top.tla']}\\* changed` }),
    keys({ 'Low.tla': `${before['Low.tla']}\\* changed` }),
    keys({ 'Top.cfg': `${before['Top.cfg']}INVARIANT B\n` }),
    keys({}, options, { ...jar, sha256: 'b' } as unknown as typeof jar),
    keys({}, options, jar, 'Low'),
  ];
  for (const at of [0, 1]) {
    expect(new Set([first, ...other].map((each) => each[at])).size).toBe(other.length + 1);
  }
  expect(keys({}, { workers: 2 })[0]).not.toBe(first[0]);
});
