/**
 * Generators of ballots, commands, messages and requests that are valid for the codecs. The meaning
 * of each message and its fields is documented in src/services/replica/messageCodec.ts, and that of
 * each request at the `Request` type.
 */
import * as fc from 'fast-check';
import type { Ballot } from '../../../../src/protocol/paxos/replication/ballot.ts';
import { noop } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import type { Command } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import type { GroupMessage } from '../../../../src/services/replica/messageCodec.ts';
import type { Request, Response } from '../../../../src/services/requests/requestCodec.ts';
import { statuses } from '../../../../src/services/requests/requestCodec.ts';
import { anyCodePoint } from '../../../anyCodePoint.ts';

const count = fc.oneof(fc.nat(200), fc.maxSafeNat());
const text = fc
  .string({ unit: anyCodePoint, maxLength: 12 })
  .filter((value) => !/\p{Surrogate}/u.test(value));
const value = fc.option(text, { nil: null });
/** The idempotency token of a write, which is never empty. */
const token = text.map((rest) => `t${rest}`);
const replica = fc.constantFrom('n1-1', 'n2-1', 'n3-7');

export const anyBallot: fc.Arbitrary<Ballot> = fc.record({ epoch: count, round: count, replica });

export const anyCommand: fc.Arbitrary<Command> = fc.oneof(
  fc.constant(noop),
  fc.record(
    {
      kind: fc.constant('write' as const),
      call: text,
      key: text,
      value,
      also: fc.array(fc.record({ key: text, value }), { minLength: 1, maxLength: 3 }),
    },
    { requiredKeys: ['kind', 'call', 'key', 'value'] },
  ),
  fc.record({
    kind: fc.constant('reconfigure' as const),
    epoch: count,
    members: fc.array(replica, { maxLength: 4 }),
    storage: fc.array(replica, { maxLength: 3 }),
  }),
);

const entries = fc.array(anyCommand, { maxLength: 4 });
const grants = fc.array(fc.record({ ballot: anyBallot, leftMs: count }), { maxLength: 3 });
const anyEpochStart = fc.record({
  epoch: count,
  opened: count,
  members: fc.array(replica, { maxLength: 4 }),
  storage: fc.array(replica, { maxLength: 3 }),
});
const tokens = fc
  .array(fc.record({ token: text, slot: count }), { maxLength: 4 })
  .map((entriesToSort) => entriesToSort.sort((a, b) => a.slot - b.slot));
const literal = <T extends string>(type: T) => fc.constant(type);

const anyPromise = fc.record({
  type: literal('promise'),
  ballot: anyBallot,
  from: replica,
  logBallot: anyBallot,
  start: count,
  entries,
  grants,
});
const anyJoin = fc.record({
  type: literal('join'),
  ballot: anyBallot,
  to: replica,
  start: count,
  entries,
});

export const anyMessage: fc.Arbitrary<GroupMessage> = fc.oneof(
  fc.record({ type: literal('prepare'), ballot: anyBallot, commit: count }),
  anyPromise,
  anyJoin,
  fc.record({ type: literal('accept'), ballot: anyBallot, slot: count, command: anyCommand }),
  fc.record({ type: literal('accepted'), ballot: anyBallot, from: replica, length: count }),
  fc.record({ type: literal('commit'), ballot: anyBallot, slot: count }),
  fc.record({ type: literal('renew'), ballot: anyBallot, sentAtMs: count }),
  fc.record({ type: literal('grant'), ballot: anyBallot, from: replica, sentAtMs: count }),
  fc.record({ type: literal('relinquish'), ballot: anyBallot }),
  fc.record({ type: literal('question'), from: replica, number: count }),
  fc.record({ type: literal('answer'), from: replica, number: count, hears: fc.boolean() }),
  fc.record({
    type: literal('epoch'),
    epoch: count,
    members: fc.array(replica, { maxLength: 4 }),
    storage: fc.array(replica, { maxLength: 3 }),
    start: count,
    entries,
  }),
  fc.record({ type: literal('copyRequest'), epoch: count, chosenThrough: count }),
  fc.record({ type: literal('copy'), start: count, entries }),
  fc.record({ type: literal('kept'), epoch: count, from: replica, kept: count }),
  fc.record({ type: literal('floor'), epoch: count, floor: count }),
  fc.record({ type: literal('logTruncated'), slot: count, from: anyEpochStart }),
  fc.record({ type: literal('itemsRequest'), copy: count, after: value }),
  fc.record({
    type: literal('items'),
    copy: count,
    slot: count,
    base: count,
    from: anyEpochStart,
    after: value,
    items: fc.array(fc.record({ key: text, value: text }), { maxLength: 4 }),
    sum: count,
    last: fc.boolean(),
    tokens,
  }),
  fc.record({
    type: literal('logAnnouncement'),
    ballot: anyBallot,
    logBallot: anyBallot,
    length: count,
  }),
  fc.record({
    type: literal('partial'),
    logBallot: anyBallot,
    omitted: count,
    message: fc.oneof(anyPromise, anyJoin),
  }),
);

const requestWithoutDeadline: fc.Arbitrary<Request> = fc.record({
  id: count,
  group: count,
  key: text,
  op: fc.oneof(
    fc.record({ kind: literal('put'), token, value }),
    fc.record({ kind: literal('cas'), token, value, expected: value }),
    fc.record({ kind: fc.constantFrom('get' as const, 'eventualGet' as const) }),
    fc.record({
      kind: fc.constantFrom('position' as const, 'archive' as const, 'snapshot' as const),
    }),
    fc.record({ kind: literal('markCorrupt'), replica }),
    fc.record({ kind: literal('rearchive'), first: count, last: count }),
    fc.record({ kind: literal('checksum'), slot: count, waitMs: count }),
    fc.record({ kind: literal('build'), source: text }),
    fc.record({ kind: literal('rebuildFromItems'), replica, epoch: count, source: text }),
    fc.record({ kind: literal('handOver'), from: replica, to: replica }),
    fc.record({ kind: literal('retire'), replica, epoch: count }),
    fc.record({
      kind: literal('reconfigure'),
      epoch: count,
      members: fc.array(replica, { maxLength: 4 }),
      storage: fc.array(replica, { maxLength: 3 }),
    }),
    fc.record({
      kind: literal('force'),
      epoch: count,
      members: fc.array(replica, { maxLength: 4 }),
      storage: fc.array(replica, { maxLength: 3 }),
      lost: fc.array(text, { maxLength: 3 }),
    }),
    fc.record({
      kind: literal('abandonMembers'),
      members: fc.array(replica, { maxLength: 2 }),
      lost: fc.array(text, { maxLength: 2 }),
    }),
  ),
});

export const anyRequest: fc.Arbitrary<Request> = fc.oneof(
  requestWithoutDeadline,
  fc.record({
    id: count,
    group: count,
    key: text,
    op: fc.oneof(
      fc.record({ kind: literal('put'), token, value }),
      fc.record({ kind: literal('cas'), token, value, expected: value }),
    ),
    validity: fc.record({ firstAttemptMs: count, untilMs: count }),
  }),
);

export const anyResponse: fc.Arbitrary<Response> = fc.record({
  id: count,
  status: fc.constantFrom(...statuses),
  value,
  leader: text,
});
