// Every order of writes is legal, so a history without a read is inconclusive.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import {
  type LinearizeOptions,
  type Model,
  type Operation,
} from '../../../../conformance/history.ts';
import { calls, gapsOf, nothingCompared, timedOut } from './calls.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-writes-'));
afterAll(() => rmSync(folder, { recursive: true }));

function checkFile(history: readonly Operation[], options: LinearizeOptions) {
  const file = join(folder, 'run.jsonl');
  writeFileSync(file, history.map((each) => JSON.stringify(each)).join('\n'));
  return linearizeFiles([file], options);
}

describe('a history of writes only', () => {
  const puts = calls(['put', 1, 'OK'], ['put', 2, null, timedOut]);
  const custom = (step: Model['step']): LinearizeOptions => ({
    model: { name: 'own', operations: ['put', 'lock'], init: 0, step },
  });
  const twoLocks = calls(['lock', null, true], ['lock', null, true]);

  it.each<[string, Operation[], LinearizeOptions]>([
    ['kv', puts, {}],
    ['sequential', puts, { consistency: 'sequential' }],
    ['causal', puts, { consistency: 'causal' }],
    ['session', puts, { consistency: 'session' }],
    ['queue', calls(['enqueue', 1]), {}],
    ['transactions', calls(['txn', [['w', 'k', 1]], []]), {}],
    ['a custom model', puts, custom((_, { value }) => value)],
  ])('is inconclusive: %s', async (_, history, options) => {
    const { verdict, gaps, claims } = await checkFile(history, options);
    expect(verdict).toBe('unknown');
    expect(gaps[0]?.id).toBe('nothing-checked');
    expect(claims[0]?.evidence).toBe(0);
  });

  it.each<[string, Operation[], LinearizeOptions]>([
    ['a result is not compared', calls(['put', 1, 7]), {}],
    [
      'a result is misspelled',
      calls(['increment', null, null, { reslt: 7 }]),
      { model: 'counter' },
    ],
    ['a query timed out', calls(['add', 1], ['contains', 1, null, timedOut]), { model: 'set' }],
    ['balances are unknown', calls(['transfer', { from: 1, to: 2, amount: 1 }, true]), {}],
    ['the model does nothing', twoLocks, custom((state) => state)],
    ['the model rejects with null', twoLocks, custom((state) => (state === 0 ? 1 : null))],
  ])('is inconclusive if %s', async (_, history, options) => {
    const result = await checkFile(history, options);
    expect([result.verdict, gapsOf(result)[0]]).toEqual(['unknown', nothingCompared]);
  });
});
