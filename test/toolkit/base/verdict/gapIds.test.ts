import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { gapKinds, type GapKind } from '../../../../conformance/base/verdict/gapKinds.ts';
import { fuzzGaps } from '../../../../conformance/base/verdict/gaps/fuzz.ts';
import { readRepository } from '../../../repository/rules/fileSet.ts';
import { gapTables } from './gapTables.ts';

const root = join(import.meta.dirname, '../../../..');
const folder = 'conformance/base/verdict/gaps';

const allKinds = Object.entries<GapKind>(gapKinds);

it('declares each gap once', () => {
  expect(readdirSync(join(root, folder))).toHaveLength(gapTables.length + 1);
  const ids = gapTables.flatMap(({ kinds }) => Object.keys(kinds));
  expect(ids.toSorted()).toEqual(Object.keys(gapKinds).toSorted());
});

it('says why each gap matters', () => {
  expect(allKinds.filter(([, { why, isRetired }]) => !why && !isRetired)).toEqual([]);
});

it('retires exactly the gaps that nothing reports', { tags: 'slow' }, () => {
  const sources = [...readRepository(root)]
    .filter(([path]) => path.startsWith('conformance/') && !path.startsWith(folder))
    .map(([, text]) => text)
    .join('\n');
  const isReported = (id: string): boolean => sources.includes(`'${id}'`);
  expect(allKinds.filter(([id, { isRetired = false }]) => isReported(id) === isRetired)).toEqual(
    [],
  );
});

it('names the setting beside each flag of fuzz, since verify shows the same advice', () => {
  const bareFlag = /(?<!bisim fuzz )--(steps|depth|reach)/;
  expect(Object.values(fuzzGaps).filter(({ next }) => bareFlag.test(next))).toEqual([]);
});

function idsOf(release: string): string[] {
  const text = readFileSync(join(root, `test/released/interface-${release}.json`), 'utf8');
  return (JSON.parse(text) as { gaps: { all: string[] } }).gaps.all;
}

it('gives a version of strictness to exactly the kinds that 0.3.0 lacks', () => {
  const releasedIds = idsOf('e0f6f556');
  const wrong = allKinds.filter(
    ([id, { isFatal, strictSince }]) =>
      !isFatal && releasedIds.includes(id) !== (strictSince === undefined),
  );
  expect(wrong).toEqual([]);
});

it.each([
  ['3d5b59af', ['0.5', '0.6']],
  ['56a2622f', ['0.6']],
])('gives exactly the kinds that %s lacks a version of strictness among %j', (release, later) => {
  const releasedIds = idsOf(release);
  const wrong = allKinds.filter(
    ([id, { isFatal, strictSince = '' }]) =>
      !isFatal && releasedIds.includes(id) === later.includes(strictSince),
  );
  expect(wrong).toEqual([]);
});
