/** One bug of each kind: a crash, a conflict and an anomaly. wallet.long.test.ts has the other seven. */
import { describe, expect, it } from 'vitest';
import { hasPostgres } from '../../../bench/postgres/server.ts';
import { isLong } from '../../tier.ts';
import { check, testBugs } from './study.ts';

describe.skipIf(!hasPostgres)('a wallet on PostgreSQL', { timeout: 600_000 }, () => {
  testBugs([
    ['tornWrite', 'forbidden', 'Deposit'],
    ['uniqueViolation', 'threw', 'Deposit'],
    ['writeSkew', 'forbidden', 'Hold'],
  ]);

  it('passes without a bug', { tags: 'full' }, async () => {
    const { verdict, failures } = await check(undefined, { steps: isLong ? 10_000 : 400 });
    expect([verdict, failures]).toEqual(['ok', []]);
  });
});
