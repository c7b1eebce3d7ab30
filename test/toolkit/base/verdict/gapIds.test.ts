import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { gapKinds, type GapKind } from '../../../../conformance/base/verdict/gapKinds.ts';
import { fuzzGaps } from '../../../../conformance/base/verdict/gaps/fuzz.ts';
import {
  gapClassOf,
  type GapKindTable,
} from '../../../../conformance/base/verdict/gaps/gapKind.ts';
import { readRepository } from '../../../repository/rules/fileSet.ts';

const root = join(import.meta.dirname, '../../../..');
const folder = 'conformance/base/verdict/gaps';

const titles = {
  general: 'Any command',
  check: 'Model checking',
  prove: 'Proofs',
  replay: 'Replay',
  mutate: 'Mutation testing',
  validate: 'Trace validation',
  history: 'Client histories',
  fuzz: 'Fuzzing a cluster',
  harness: 'Whole systems',
  verify: 'A project',
};

const tables = await Promise.all(
  Object.entries(titles).map(async ([area, title]) => {
    const module = (await import(join(root, folder, `${area}.ts`))) as Record<string, GapKindTable>;
    return { title, kinds: Object.entries(module[`${area}Gaps`]!) };
  }),
);

const allKinds = Object.entries<GapKind>(gapKinds);

it('declares each gap once', () => {
  expect(readdirSync(join(root, folder))).toHaveLength(tables.length + 1);
  const ids = tables.flatMap(({ kinds }) => kinds.map(([id]) => id));
  expect(ids.toSorted()).toEqual(Object.keys(gapKinds).toSorted());
});

it('retires exactly the gaps that nothing reports', () => {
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

it('gives the next version of strictness to exactly the kinds that 0.4.0 lacks', () => {
  const releasedIds = idsOf('3d5b59af');
  const wrong = allKinds.filter(
    ([id, { isFatal, strictSince }]) =>
      !isFatal && releasedIds.includes(id) === (strictSince === '0.5'),
  );
  expect(wrong).toEqual([]);
});

it('lists every gap in the manual (update it with -u)', async () => {
  const noteOf = (kind: GapKind): string => {
    const { declaredBy, strictSince = '0.3' } = kind;
    const since =
      gapClassOf(kind) === 'fact' && strictSince !== '0.3' ? `, since ${strictSince}` : '';
    return ` (${gapClassOf(kind)}${declaredBy === undefined ? since : `, declared by ${declaredBy}`})`;
  };
  const countOf = (name: string): number =>
    allKinds.filter(([, kind]) => gapClassOf(kind) === name).length;
  const item = ([id, kind]: [string, GapKind]): string =>
    `- \`${id}\`${noteOf(kind)}: ${kind.meaning.replace(/[<[]/g, '\\$&')}`;
  const sections = tables.map(({ title, kinds }) =>
    [`## ${title}`, '', ...kinds.map(item)].join('\n'),
  );
  const introduction = `# Gap ids

Each id has a [class](../gaps.md#classes). Of ${allKinds.length} ids, ${countOf('fatal')} are fatal, and ${countOf('fact')} are facts that can fail a strict project.
The others never fail a run: ${countOf('scope')} of declared scope, ${countOf('note')} notes and ${countOf('retired')} retired.

A project may [accept](../gaps.md#accepting-a-gap) any gap that is not fatal, and \`bypassed-override\`. This page is generated
from \`conformance/base/verdict/gaps/\`.`;
  await expect(`${[introduction, ...sections].join('\n\n')}\n`).toMatchFileSnapshot(
    join(root, 'docs/bisim/reference/gap-ids.md'),
  );
});
