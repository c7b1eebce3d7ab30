/** A member that its leader asks to join again, and that can only say why it does not. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Ballot } from '../../../src/protocol/replication/ballot.ts';
import { Hosting } from '../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../src/services/node/disk/nodeStorage.ts';
import type { GroupMessage } from '../../../src/services/replica/messageCodec.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { realClock } from '../../../src/world/clock.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';

const region = threeNodes({ leaseMs: 60_000, driftMs: 50 });
const nothing = (): void => undefined;
const ballot: Ballot = { epoch: 1, round: 1, replica: 'n1-1' };

const sent: GroupMessage[] = [];
const send = (_node: string, _group: number, message: GroupMessage): void =>
  void sent.push(message);
let storage: NodeStorage;
let replica: Replica;

beforeEach(async () => {
  const ends = { full: nothing, failed: nothing };
  const disk = memoryDisk();
  storage = await NodeStorage.open({
    ...{ disk, itemsFolder: undefined, clock: realClock, ...ends },
  });
  const options = { region, node: 'n2', storage, clock: realClock, send, dirty: nothing };
  const hosting = new Hosting(options, new Map());
  await hosting.begin(true);
  replica = hosting.replicas.get(1)!;
});
afterEach(() => storage.close());

/** What the replica sends of this type once a message has come. */
async function answered(message: GroupMessage, type: GroupMessage['type']): Promise<GroupMessage> {
  sent.length = 0;
  replica.receive(message, 'n1', realClock.nowMs());
  for (let turns = 0; turns < 100 && !sent.some((each) => each.type === type); turns += 1) {
    await new Promise((turn) => setImmediate(turn));
    replica.settle();
  }
  return sent.find((each) => each.type === type)!;
}

const prepare = { type: 'prepare', ballot, commit: 0 } as const;

// Else it gets no slot of this ballot any more, and the group goes on with one copy less.
it('tells once more how far it is where it has joined', async () => {
  await answered(prepare, 'promise');
  const join = { ballot, to: 'n2-1', start: 0, entries: [{ kind: 'noop' }] } as const;
  const lost = await answered({ type: 'join', ...join }, 'accepted');

  expect(lost).toMatchObject({ type: 'accepted', length: 1 });
  expect(await answered(prepare, 'accepted')).toEqual(lost);
});

it('tells which greater ballot it has promised to another replica', async () => {
  const greater: Ballot = { epoch: 1, round: 1, replica: 'n3-1' };
  await answered({ ...prepare, ballot: greater }, 'promise');

  expect(await answered(prepare, 'promise')).toMatchObject({ ballot: greater, entries: [] });
  expect(replica.state.promised).toEqual(greater);
});

// Whoever counts promises for a ballot counts logs: one without its log is none.
it('tells the replica of that ballot nothing but its whole promise', async () => {
  await answered({ ...prepare, ballot: { ...ballot, round: 2 } }, 'promise');

  expect(await answered(prepare, 'promise')).toBeUndefined();
});
