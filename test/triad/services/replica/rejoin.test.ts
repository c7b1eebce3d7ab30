/**
 * Tests how a member responds to a leader's prepare when it cannot simply promise: it has already
 * joined, or has promised a higher ballot.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Ballot } from '../../../../src/protocol/paxos/replication/ballot.ts';
import { ReplicaHost } from '../../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import type { GroupMessage } from '../../../../src/services/replica/messageCodec.ts';
import type { Replica } from '../../../../src/services/replica/replica.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';

const region = threeNodes({ leaseMs: 60_000, driftMs: 50 });
const noop = (): void => undefined;
const ballot: Ballot = { epoch: 1, round: 1, replica: 'n1-1' };

const sentMessages: GroupMessage[] = [];
const send = (_node: string, _group: number, message: GroupMessage): void =>
  void sentMessages.push(message);
let storage: NodeStorage;
let replica: Replica;

beforeEach(async () => {
  const callbacks = { onFull: noop, onFailed: noop };
  const disk = memoryDisk();
  storage = await NodeStorage.open({
    disk,
    itemsFolder: undefined,
    clock: realClock,
    ...callbacks,
  });
  const options = { region, node: 'n2', storage, clock: realClock, send, markDirty: noop };
  const hosting = new ReplicaHost(options, new Map());
  await hosting.start(true);
  replica = hosting.replicas.get(1)!;
});
afterEach(() => storage.close());

/** Delivers a message, and returns the replica's response of the given type, if there is one. */
async function responseTo(
  message: GroupMessage,
  type: GroupMessage['type'],
): Promise<GroupMessage> {
  sentMessages.length = 0;
  replica.receive(message, 'n1', realClock.nowMs());
  for (let turns = 0; turns < 100 && !sentMessages.some((each) => each.type === type); turns += 1) {
    await new Promise((resolve) => setImmediate(resolve));
    replica.settle();
  }
  return sentMessages.find((each) => each.type === type)!;
}

const prepare = { type: 'prepare', ballot, commit: 0 } as const;

// Otherwise the member would receive no more slots of this ballot, and the group would run with one
// replica fewer.
it('a member acknowledges its log length again if it has already joined', async () => {
  await responseTo(prepare, 'promise');
  const join = { ballot, to: 'n2-1', start: 0, entries: [{ kind: 'noop' }] } as const;
  const lostAck = await responseTo({ type: 'join', ...join }, 'accepted');

  expect(lostAck).toMatchObject({ type: 'accepted', length: 1 });
  expect(await responseTo(prepare, 'accepted')).toEqual(lostAck);
});

it('a member reports a higher ballot that it has promised to another replica', async () => {
  const higherBallot: Ballot = { epoch: 1, round: 1, replica: 'n3-1' };
  await responseTo({ ...prepare, ballot: higherBallot }, 'promise');

  expect(await responseTo(prepare, 'promise')).toMatchObject({ ballot: higherBallot, entries: [] });
  expect(replica.state.promised).toEqual(higherBallot);
});

// The replica that owns a ballot counts every promise of that ballot as a vote, and a promise that
// omits the member's log is not a valid vote.
it('a member does not report a higher ballot to the replica that owns that ballot', async () => {
  await responseTo({ ...prepare, ballot: { ...ballot, round: 2 } }, 'promise');

  expect(await responseTo(prepare, 'promise')).toBeUndefined();
});
