/**
 * A new leader sends each member a `join` message with the log entries that the member lacks. The
 * message omits only entries that are chosen, which the member can copy separately. `trimJoin`
 * takes the message, the last slot that the member has copied, and the commit index. It returns
 * undefined if the member must copy more first.
 */
import { describe, expect, it } from 'vitest';
import { trimJoin } from '../../../../src/services/replica/joining.ts';

const ballot = { epoch: 1, round: 2, replica: 'a' };
const value = 'x'.repeat(1 << 20);
const command = { kind: 'write', call: 'c', key: 'k', value } as const;
const entries = Array.from({ length: 9 }, () => command);
const join = { type: 'join', ballot, to: 'b', start: 1, entries } as const;

describe('a join', () => {
  it('waits for a copy if it would carry many chosen entries, and then omits them', () => {
    expect(trimJoin(join, 0, 10)).toBe(undefined);
    expect(trimJoin(join, 3, 10)).toBe(undefined);
    const trimmedJoin = trimJoin(join, 9, 10);
    expect([trimmedJoin?.start, trimmedJoin?.entries.length]).toEqual([9, 1]);
    expect(trimJoin(join, 12, 10)?.entries.length).toBe(0);
  });

  // A join that waited for a copy of these entries would wait forever, because copies contain only
  // chosen entries.
  it('carries unchosen entries, however large, since no other message does', () => {
    expect(trimJoin(join, 0, 1)).toBe(join);
    expect(trimJoin(join, 7, 1)).toBe(join);
    expect(trimJoin(join, 7, 3)?.start).toBe(3);
  });
});
