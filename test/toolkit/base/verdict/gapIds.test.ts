import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { formerIdAdvice } from '../../../../conformance/base/verdict/formerIds.ts';
import { gapKinds } from '../../../../conformance/base/verdict/gapKinds.ts';
import { fuzzGaps } from '../../../../conformance/base/verdict/gaps/fuzz.ts';
import { readRepository } from '../../../repository/rules/fileSet.ts';
import { gapTables } from './gapTables.ts';

const root = join(import.meta.dirname, '../../../..');
const folder = 'conformance/base/verdict/gaps';

it('declares each gap once', () => {
  expect(readdirSync(join(root, folder))).toHaveLength(gapTables.length + 1);
  const ids = gapTables.flatMap(({ kinds }) => Object.keys(kinds));
  expect(ids.toSorted()).toEqual(Object.keys(gapKinds).toSorted());
});

it('has no gap that nothing reports', { tags: 'slow' }, () => {
  const sources = [...readRepository(root)]
    .filter(([path]) => path.startsWith('conformance/') && !path.startsWith(folder))
    .map(([, text]) => text)
    .join('\n');
  const isReported = (id: string): boolean => sources.includes(`'${id}'`);
  expect(Object.keys(gapKinds).filter((id) => !isReported(id))).toEqual([]);
});

it('names the setting beside each flag of fuzz, since verify shows the same advice', () => {
  const bareFlag = /(?<!bisim fuzz )--(steps|depth|reach)/;
  expect(Object.values(fuzzGaps).filter(({ next }) => bareFlag.test(next))).toEqual([]);
});

it('has at most 150 ids, none of which is also a former one', () => {
  const ids = Object.keys(gapKinds);
  expect(ids.length).toBeLessThanOrEqual(150);
  expect(ids.filter((id) => formerIdAdvice(id) !== undefined)).toEqual([]);
});
