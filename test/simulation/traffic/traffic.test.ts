import { describe, expect, it } from 'vitest';
import type { Command } from '../../../src/protocol/replication/commandLog.ts';
import { OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import { pageText } from '../../../src/services/requests/itemRequests.ts';
import type { Request, Response } from '../../../src/services/requests/requestCodec.ts';
import { itemMark, rangeKey } from '../../../src/storage/placement.ts';
import { rangeText } from '../../../src/storage/rangeText.ts';
import { Outcomes } from './outcomes.ts';
import { Responses } from './responses.ts';

const table = '0123456789abcdef';
const keyAt = (place: string): string => itemMark + table + place;
const key = keyAt('A');
const request = (op: Request['op'], own = key): Request => ({ id: 1, group: 1, key: own, op });
const put = (token: string): Request => request({ kind: 'put', token, value: 'v' });
const response = (status: Response['status'], value: string | null = null): Response => ({
  id: 1,
  status,
  value,
  leader: '',
});
const write = (call: string, own = key, value = 'v'): Command => ({
  kind: 'write',
  call,
  key: own,
  value,
});

/** Returns a checker for which group 1 owns the key hashes before M. */
function withRange(): Responses {
  const responses = new Responses();
  const range = { table, group: 1, from: '', until: 'M', generation: 1, child: null };
  responses.applied(1, 1, write('range', rangeKey, rangeText(range)));
  return responses;
}

describe('the response checker', () => {
  it('accepts an acknowledgement only once the write is chosen', () => {
    const responses = withRange();
    expect(responses.arrived(put('t'))!(response('ok'))).toMatch(/not chosen/);
    expect(responses.applied(1, 2, write('t'))).toBeUndefined();
    expect(responses.arrived(put('t'))!(response('ok'))).toBeUndefined();
  });

  it('lets a write be chosen only if some attempt was not rejected', () => {
    const responses = withRange();
    responses.arrived(put('rejected'))!(response('notLeader'));
    for (const status of ['unknown', 'failed'] as const)
      responses.arrived(put('open'))!(response(status));
    expect(responses.applied(1, 2, write('open'))).toBeUndefined();
    expect(responses.applied(1, 3, write('rejected'))).toMatch(/every attempt/);
  });

  it('rejects writes and reads outside the range', () => {
    const responses = withRange();
    expect(responses.applied(1, 2, write('t', keyAt('Z')))).toMatch(/outside its range/);
    const read = responses.arrived(request({ kind: 'item', isEventual: false }, keyAt('Z')))!;
    expect(read(response('ok', 'v'))).toMatch(/outside its range/);
  });

  it('compares strong reads and pages with the chosen items', () => {
    const responses = withRange();
    responses.applied(1, 2, write('a', keyAt('A'), 'a'));
    responses.applied(1, 3, write('b', keyAt('B'), 'b'));
    const read = responses.arrived(request({ kind: 'get' }))!;
    expect(read(response('ok', 'a'))).toBeUndefined();
    expect(read(response('ok'))).toMatch(/"a" is chosen/);

    const op = {
      kind: 'range',
      until: keyAt('M'),
      isEventual: false,
      isReverse: false,
      itemsMax: 1,
    } as const;
    const page = responses.arrived(request(op))!;
    expect(page(response('ok', pageText({ items: ['a'], isCut: true })))).toBeUndefined();
    expect(page(response('ok', pageText({ items: ['a'], isCut: false })))).toMatch(/"b" is chosen/);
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
  ] as const)('checks %s', (_, attempts, outcome, isRight) => {
    const outcomes = new Outcomes();
    const check = outcomes.began(key, 'v');
    for (const [token, status] of attempts) {
      const read = outcomes.sent(put(token))!;
      if (status !== undefined) read(response(status));
    }
    expect(check(outcome) === undefined).toBe(isRight);
  });
});
