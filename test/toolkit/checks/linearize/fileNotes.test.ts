import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { type Operation } from '../../../../conformance/history.ts';
import { calls, type Call } from './calls.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-notes-'));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, history: readonly Operation[]): string {
  writeFileSync(join(folder, name), history.map((each) => JSON.stringify(each)).join('\n'));
  return join(folder, name);
}

async function notesOf(...histories: Operation[][]): Promise<string[]> {
  const files = histories.map((history, n) => write(`h${n}`, history));
  const { verdict, gaps } = await linearizeFiles(files, { gaps: { strict: true } });
  expect(verdict).toBe('ok');
  return gaps.map(({ id }) => id);
}

const from = (start: number, readAt = start + 2): Operation[] =>
  calls(
    ['put', 1, null, { process: 1, invoke: start, return: start + 1 }],
    ['get', null, 1, { process: 2, invoke: readAt, return: start + 3 }],
  );

it('passes later runs of one workload', async () => {
  expect(await notesOf(from(4), from(0))).toEqual([]);
  expect(await notesOf(from(0), from(500))).toEqual([]);
});

it('notes a call time that was left at 0', async () => {
  expect(await notesOf(from(2e12, 0))).toEqual(['suspect-input']);
});

it('checks similar keys as one, however long the history is', { tags: 'slow' }, async () => {
  const reads = Array<Call>(20_000).fill(['get', null, 1]);
  const history = calls(['put', 1], ['get', null, null, { key: 'k ' }], ...reads);
  const { verdict, gaps } = await linearizeFiles([write('long', history)], {});
  expect(verdict).toBe('unknown');
  expect(gaps).toMatchObject([{ id: 'ambiguous-form', name: 'names' }]);
});
