/**
 * A leader is deposed by the promise of a higher ballot, but not by late answers to questions that
 * it asked before it won.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Ballot } from '../../../src/protocol/replication/ballot.ts';
import { noBallot } from '../../../src/protocol/replication/ballot.ts';
import { Hosting } from '../../../src/services/node/hosting/hosting.ts';
import type { GroupMessage, Question } from '../../../src/services/replica/messageCodec.ts';
import { NodeStorage } from '../../../src/services/node/disk/nodeStorage.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { realClock } from '../../../src/world/clock.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';

const region = threeNodes({ leaseMs: 60_000, driftMs: 50 });
const nothing = (): void => undefined;
const ballot = (round: number, replica: string): Ballot => ({ epoch: 1, round, replica });

let nowMs: number;
let sent: GroupMessage[];
let storage: NodeStorage;
let replica: Replica;
beforeEach(async () => {
  nowMs = 0;
  sent = [];
  const clock = { ...realClock, nowMs: () => nowMs };
  const disk = memoryDisk();
  const ends = { full: nothing, failed: nothing };
  storage = await NodeStorage.open({ disk, itemsFolder: undefined, clock, ...ends });
  const send = (_node: string, _group: number, message: GroupMessage): void =>
    void sent.push(message);
  const options = { region, node: 'n1', storage, clock, send, dirty: nothing };
  const hosting = new Hosting(options, new Map());
  await hosting.begin(true);
  replica = hosting.replicas.get(1)!;
});
afterEach(() => storage.close());

const receive = (message: GroupMessage, node: string): void =>
  replica.receive(message, node, nowMs);

/** Advances time until the condition holds. */
async function until(isThere: () => boolean): Promise<void> {
  while (!isThere()) {
    await new Promise((turn) => setImmediate(turn));
    nowMs += 10;
    replica.tick(nowMs);
    replica.settle();
  }
}

const questions = (): Question[] => sent.filter((message) => message.type === 'question');
const prepares = (): number => sent.filter(({ type }) => type === 'prepare').length;
const silent = ({ number }: Question): GroupMessage => {
  return { type: 'answer', from: 'n2-1', number, hears: false };
};

async function stand(): Promise<void> {
  await until(() => questions().length > 0);
  receive(silent(questions()[0]!), 'n2');
  await until(() => prepares() > 0);
}

async function win(): Promise<void> {
  const voted = { ballot: ballot(1, 'n1-1'), from: 'n2-1', logBallot: noBallot };
  receive({ type: 'promise', ...voted, start: 0, entries: [], grants: [] }, 'n2');
  await until(() => replica.state.phase === 'leader');
}

// Otherwise clients would retry this replica in a tight loop, and never try the others, which are
// serving.
it('names no leader, rather than itself, once it has promised another ballot', async () => {
  await stand();
  await win();
  expect(replica.leader).toBe('n1-1');

  receive({ type: 'prepare', ballot: ballot(2, 'n3-1'), commit: 0 }, 'n3');

  expect([replica.state.phase, replica.leader]).toEqual(['leader', '']);
});

// On an overloaded machine every answer is late, so no leader would ever get to serve.
it('keeps leading after a late answer that a member hears no leader', async () => {
  await stand();
  const before = questions().length;
  await until(() => questions().length > before);
  await win();

  receive(silent(questions().at(-1)!), 'n2');

  expect([replica.state.phase, replica.state.ballot]).toEqual(['leader', ballot(1, 'n1-1')]);
});
