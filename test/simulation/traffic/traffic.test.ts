import { describe, expect, it } from 'vitest';
import type { Command } from '../../../src/protocol/replication/commandLog.ts';
import { OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import { encodePage } from '../../../src/services/requests/itemRequests.ts';
import type { Request, Response } from '../../../src/services/requests/requestCodec.ts';
import { itemKeyPrefix, rangeKey } from '../../../src/storage/placement.ts';
import { rangeText } from '../../../src/storage/rangeText.ts';
import { OutcomeChecker } from './outcomes.ts';
import { ResponseChecker } from './responses.ts';

const table = '0123456789abcdef';
const keyAt = (keyHash: string): string => itemKeyPrefix + table + keyHash;
const key = keyAt('A');
const request = (op: Request['op'], itemKey = key): Request => ({
  id: 1,
  group: 1,
  key: itemKey,
  op,
});
const put = (token: string): Request => request({ kind: 'put', token, value: 'v' });
const response = (status: Response['status'], value: string | null = null): Response => ({
  id: 1,
  status,
  value,
  leader: '',
});
const write = (call: string, itemKey = key, value = 'v'): Command => ({
  kind: 'write',
  call,
  key: itemKey,
  value,
});

/** Returns a checker for which group 1 owns the key hashes before M. */
function checkerWithRange(): ResponseChecker {
  const responses = new ResponseChecker();
  const range = { table, group: 1, from: '', until: 'M', generation: 1, child: null };
  responses.onApplied(1, 1, write('range', rangeKey, rangeText(range)));
  return responses;
}

describe('the response checker', () => {
  it('accepts an acknowledgement only once the write is chosen', () => {
    const responses = checkerWithRange();
    expect(responses.onRequestArrived(put('t'))!(response('ok'))).toMatch(/not chosen/);
    expect(responses.onApplied(1, 2, write('t'))).toBeUndefined();
    expect(responses.onRequestArrived(put('t'))!(response('ok'))).toBeUndefined();
  });

  it('lets a write be chosen only if some attempt was not rejected', () => {
    const responses = checkerWithRange();
    responses.onRequestArrived(put('rejected'))!(response('notLeader'));
    for (const status of ['unknown', 'failed'] as const)
      responses.onRequestArrived(put('open'))!(response(status));
    expect(responses.onApplied(1, 2, write('open'))).toBeUndefined();
    expect(responses.onApplied(1, 3, write('rejected'))).toMatch(/every attempt/);
  });

  it('rejects writes and reads outside the range', () => {
    const responses = checkerWithRange();
    expect(responses.onApplied(1, 2, write('t', keyAt('Z')))).toMatch(/outside its range/);
    const read = responses.onRequestArrived(
      request({ kind: 'item', isEventual: false }, keyAt('Z')),
    )!;
    expect(read(response('ok', 'v'))).toMatch(/outside its range/);
  });

  it('compares strong reads and pages with the chosen items', () => {
    const responses = checkerWithRange();
    responses.onApplied(1, 2, write('a', keyAt('A'), 'a'));
    responses.onApplied(1, 3, write('b', keyAt('B'), 'b'));
    const read = responses.onRequestArrived(request({ kind: 'get' }))!;
    expect(read(response('ok', 'a'))).toBeUndefined();
    expect(read(response('ok'))).toMatch(/"a" is chosen/);

    const op = {
      kind: 'range',
      until: keyAt('M'),
      isEventual: false,
      isReverse: false,
      itemsMax: 1,
    } as const;
    const page = responses.onRequestArrived(request(op))!;
    expect(page(response('ok', encodePage({ items: ['a'], isCut: true })))).toBeUndefined();
    expect(page(response('ok', encodePage({ items: ['a'], isCut: false })))).toMatch(
      /"b" is chosen/,
    );
  });
});

describe('the outcome checker', () => {
  const [unknown, unavailable] = [
    { error: new OutcomeUnknown('') },
    { error: new Unavailable('') },
  ];

  it.each([
    ['failure after a rejection', [['t', 'failed']], { isApplied: false }, true],
    ['failure after a lost response', [['t'], ['t', 'failed']], { isApplied: false }, false],
    ['an error after an unknown outcome', [['t', 'unknown']], unavailable, false],
    ['an unknown outcome after a lost response', [['t'], ['t', 'failed']], unknown, true],
    ['success without an acknowledgement', [['t']], { isApplied: true }, false],
    [
      'a new token after a rejection',
      [
        ['t', 'expired'],
        ['u', 'ok'],
      ],
      { isApplied: true },
      true,
    ],
    ['a new token after a lost response', [['t'], ['u', 'ok']], { isApplied: true }, false],
  ] as const)('checks %s', (_, attempts, outcome, isAllowed) => {
    const outcomes = new OutcomeChecker();
    const check = outcomes.onCallStarted(key, 'v');
    for (const [token, status] of attempts) {
      const read = outcomes.onRequestSent(put(token))!;
      if (status !== undefined) read(response(status));
    }
    expect(check(outcome) === undefined).toBe(isAllowed);
  });
});
