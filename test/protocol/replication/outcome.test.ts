import { describe, expect, it } from 'vitest';
import { told } from '../../../src/protocol/replication/outcome.ts';

describe('Told', () => {
  it.each([
    { result: 'ok', first: 'ok', inDoubt: 'ok' },
    { result: 'failed', first: 'failed', inDoubt: 'unknown' },
    { result: 'throttled', first: 'throttled', inDoubt: 'unknown' },
    { result: 'unanswered', first: 'unknown', inDoubt: 'unknown' },
    { result: 'unknown', first: 'unknown', inDoubt: 'unknown' },
  ])(
    'reports $result to the client as $first, or as $inDoubt if an earlier attempt has an unknown outcome',
    ({ result, first, inDoubt }) => {
      expect([told(result, false), told(result, true)]).toEqual([first, inDoubt]);
    },
  );
});
