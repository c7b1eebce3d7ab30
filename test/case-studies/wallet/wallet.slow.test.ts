/** One bug of each kind: a conflict, an anomaly and a crash. wallet.long.test.ts has the other seven. */
import { describe, expect, it } from 'vitest';
import { hasPostgres } from '../../../bench/postgres/server.ts';
import { isLong } from '../../tier.ts';
import { check, testBugs } from './study.ts';

describe.skipIf(!hasPostgres)('a wallet on PostgreSQL', { timeout: 600_000 }, () => {
  testBugs([
    ['uniqueViolation', 'threw', 'Deposit'],
    ['writeSkew', 'forbidden', 'Hold'],
    ['tornWrite', 'forbidden', 'Deposit'],
  ]);

  it('passes without a bug', { tags: 'full' }, async () => {
    const { verdict, failures } = await check(undefined, { steps: isLong ? 10_000 : 400 });
    expect([verdict, failures]).toEqual(['ok', []]);
  });
});
