/** Further bugs of the kinds that wallet.slow.test.ts has. */
import { describe } from 'vitest';
import { hasPostgres } from '../../../bench/postgres/server.ts';
import { testBugs } from './study.ts';

describe.skipIf(!hasPostgres)('a wallet on PostgreSQL', { timeout: 600_000 }, () => {
  testBugs([
    ['deadlock', 'threw', 'Transfer'],
    ['lostUpdate', 'forbidden', 'Deposit'],
    ['missingLock', 'forbidden', 'Transfer'],
    ['noRetry', 'threw', 'Hold'],
    ['staleCache', 'forbidden', 'Balance'],
    ['checkThenAct', 'forbidden', 'Capture'],
    ['newKey', 'forbidden', 'Settle'],
  ]);
});
