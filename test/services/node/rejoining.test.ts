/**
 * Tests when a restarted node counts as having rejoined its groups, given its own replicas and the
 * positions that other nodes report.
 */
import { describe, expect, it } from 'vitest';
import { noBallot } from '../../../src/protocol/replication/ballot.ts';
import { lackOf, Rejoining } from '../../../src/services/node/status/rejoining.ts';
import type { Own } from '../../../src/services/node/status/rejoining.ts';
import type { Where } from '../../../src/services/node/serving/scrubAnswers.ts';
import { Replicas } from '../../../src/services/node/hosting/replicas.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import type { Clock } from '../../../src/world/clock.ts';
import { threeNodes } from '../region/threeNodes.ts';

const [group] = threeNodes({ leaseMs: 500, driftMs: 10 }).groups;
const home = { node: 'n1', role: 'storage', group: group! } as const;
const all = ['n1-1', 'n2-1', 'n3-1'];
const where = (replica: string, more: Partial<Where> = {}): Where => {
  return { replica, serving: false, epoch: 1, members: all, storage: all, commit: 9, ...more };
};
const own = (more: Partial<Own> = {}): Own => {
  return { ...where('n1-1'), length: 9, follows: 'n2-1', granted: false, ...more };
};
const others = [where('n2-1', { serving: true }), where('n3-1')];
const standIn = { epoch: 2, members: ['l1-7', 'n2-1', 'n3-1'], storage: ['n2-1', 'n3-1'] };
const replaced = [where('n2-1', { ...standIn, serving: true }), where('n3-1', standIn)];
const built = { epoch: 3, members: ['n1-8', 'n2-1', 'n3-1'], storage: ['n1-8', 'n2-1', 'n3-1'] };
const rebuilt = [where('n2-1', { ...built, serving: true }), where('n3-1', built)];

describe('a restarted node', () => {
  it.each([
    ['it holds its replica', own(), others],
    ['it is the leader', own({ serving: true }), [where('n2-1')]],
    ['its replica was rebuilt', own({ ...built, replica: 'n1-8' }), rebuilt],
  ])('has rejoined once %s', (_, here, said) => {
    expect(lackOf(home, here, said)).toBeUndefined();
  });

  it.each([
    ['it is empty, and still a member', undefined, others, 'lost'],
    ['it is empty, and no other node responds', undefined, [], 'unknown'],
    ['it is empty, and a log replica took its place', undefined, replaced, 'short'],
    ['it is copying', own({ epoch: 0, members: [], storage: [] }), replaced, 'copying'],
    ['it holds a replica that has been replaced', own(), replaced, 'lost'],
    ['its replica was replaced by a newer one on the same node', own(), rebuilt, 'lost'],
    ['it is in an older epoch', own({ replica: 'n1-8' }), rebuilt, 'behind'],
    ['it lacks chosen slots', own({ length: 8 }), others, 'behind'],
    [
      'its log ends in unchosen entries from its time as leader',
      own({ follows: 'n1-1', commit: 8 }),
      others,
      'behind',
    ],
    ['the group has no leader', own(), [where('n2-1'), where('n3-1')], 'leaderless'],
    ['the next leader would have to wait out its startup lease', own({ granted: true }), others, 'granted'],
  ] as const)('has not rejoined while %s', (_, here, said, lack) => {
    expect(lackOf(home, here, said)).toBe(lack);
  });

  it('waits neither for a group that is complete elsewhere nor, as a log host, for a storage replica', () => {
    const elsewhere = { ...home, node: 'n4' };
    expect(lackOf(elsewhere, undefined, others)).toBeUndefined();
    expect(lackOf(elsewhere, undefined, [])).toBeUndefined();
    expect(lackOf({ ...elsewhere, role: 'log' }, undefined, replaced)).toBeUndefined();
  });
});

describe('a node that has reported that it has rejoined', () => {
  async function rested(replicas: Replicas, connected: () => readonly string[]) {
    let look = (): void => undefined;
    const never = { cancel: () => undefined };
    const clock: Clock = {
      nowMs: () => 0,
      every: (_, run) => ((look = run), never),
      after: () => never,
      soon: queueMicrotask,
    };
    const silent = () => Promise.reject(new Error('nobody is there'));
    const rejoining = new Rejoining({
      region: threeNodes({ leaseMs: 500, driftMs: 10 }),
      node: 'n4',
      replicas,
      wire: { listen: silent, connect: silent },
      clock,
      connected,
    });
    look();
    await expect.poll(() => rejoining.lacking.size, { timeout: 20_000 }).toBe(0);
    return { rejoining, look };
  }

  it('withdraws that as soon as one of its replicas changes', async () => {
    const replicas = new Replicas();
    const { rejoining } = await rested(replicas, () => ['n1']);

    replicas.set(1, {} as Replica);

    expect([...rejoining.lacking]).toEqual([[1, 'unknown']]);
  });

  it('keeps reporting that only while it can reach a majority of each of its groups', async () => {
    const members = ['n4-7', 'n2-1', 'n3-1'];
    const group = { id: 'n4-7', members, storage: members };
    const state = {
      group,
      epoch: 2,
      commit: 0,
      log: { length: 0 },
      logBallot: noBallot,
      grants: [],
    };
    const replicas = new Replicas();
    replicas.set(1, { state, lasting: state, serving: true, leader: 'n4-7' } as unknown as Replica);
    let connected = ['n1', 'n2', 'n3'];
    const { rejoining, look } = await rested(replicas, () => connected);

    connected = ['n1', 'n2'];
    look();
    expect(rejoining.lacking.size).toBe(0);
    connected = ['n1'];
    look();
    expect([...rejoining.lacking]).toEqual([[1, 'unknown']]);
  });
});
