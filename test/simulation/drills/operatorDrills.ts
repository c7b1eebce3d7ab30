/** Drills for the procedures and guarantees in docs/triad/operating/troubleshooting.md. */
import { nodeHealth } from '../../../src/services/node/status/nodeHealth.ts';
import { stalledMs } from '../../../src/storage/archive/watchedStore.ts';
import { segmentEnding } from '../../../src/storage/log/segment.ts';
import { damage, flipped } from '../diskFaults.ts';
import { clientHosts } from '../faults.ts';
import type { Machine } from '../machine.ts';
import { storageNodes } from '../simulatedRegion.ts';
import { perSecond, Shortfall } from './ground.ts';
import type { Drill, Ground } from './ground.ts';

/**
 * A leader that shuts down gracefully has a successor within this time, whatever the lease
 * duration.
 */
const handOverUs = 700_000;
/** Enough bit flips to hit most groups in a log. */
const flippedTimes = 4;

/** The storage nodes, with the leader last. */
function leaderLast({ region: { leader } }: Ground): readonly string[] {
  return [...storageNodes.filter((node) => node !== leader), leader];
}

/** Restarts each node as soon as all nodes report ready. Writes must pause only briefly. */
const rollingRestart: Drill = async (ground) => {
  const { events } = ground.region;
  await ground.fast();
  for (const node of leaderLast(ground)) {
    await ground.ready();
    ground.restart(node);
    const fromUs = events.nowUs;
    await ground.write();
    const tookUs = events.nowUs - fromUs;
    if (tookUs > handOverUs) throw new Shortfall(`writes pause for ${tookUs / perSecond} s`);
  }
};

/** Wipes the disk of each node in turn, as soon as all nodes are ready again. */
const wipedInTurn: Drill = async (ground) => {
  const { region } = ground;
  const values = await ground.write();
  for (const node of storageNodes) {
    await ground.reach(() => region.mayHarm(node), 'not all nodes are ready');
    region.replaceDisk(node);
  }
  await ground.holds(values);
};

/**
 * Changes the lease duration by a rolling restart. The leader is partitioned while it is the only
 * node with the old duration.
 */
async function changeLease(ground: Ground, leaseMs: number, forUs: number): Promise<void> {
  const { region } = ground;
  const driftMs = Math.ceil(leaseMs * region.times.driftShare);
  const nodes = ['l1', ...leaderLast(ground)];
  for (const node of nodes) {
    if (node === nodes.at(-1)) {
      ground.befall('isolate', region.leader, forUs);
      await ground.pass(forUs);
    }
    region.machine(node).config = { ...region.config, leaseMs, driftMs };
    ground.restart(node);
    await ground.ready();
  }
}

/** Changes the lease duration, and changes it back. */
const otherLease: Drill = async (ground) => {
  const { leaseMs } = ground.region.config;
  const otherMs = leaseMs < 1_000 ? leaseMs * 3 : Math.round(leaseMs / 3);
  const longerUs = Math.max(leaseMs, otherMs) * 1_000;
  for (const each of [otherMs, leaseMs]) await changeLease(ground, each, longerUs);
};

/**
 * Restores a node's data directory from a recent copy. The rollback must be detected, so that the
 * operator wipes the node.
 */
const broughtBack: Drill = async (ground) => {
  const { region, random } = ground;
  const machine = region.machine(random.pick(storageNodes));
  const copy = machine.copy();
  const values = await ground.write();
  await ground.pass(perSecond);
  await ground.reach(() => region.mayHarm(machine.id), 'not all nodes are ready');
  region.kill(machine.id);
  machine.putBack(copy);
  region.start(machine.id);
  await ground.reach(() => machine.disk !== copy.disk, 'an older data directory is not detected');
  await ground.holds(values);
};

/**
 * The log replica on l1 is replaced while l1 is down, and l1 returns with a damaged log. If it
 * hosts no replica, it must become ready without a control plane.
 */
async function damagedAndReplaced(ground: Ground): Promise<void> {
  const { region, random } = ground;
  const host = region.machine('l1');
  const holds = ({ node }: Machine): boolean =>
    region.groups.some(
      (group) => node?.replicas.has(group) || node?.hosting?.doubts.replicaOf(group),
    );
  await ground.reach(() => region.mayHarm(host.id), 'not all nodes are ready');
  const away = region.machine(random.pick(storageNodes));
  region.kill(away.id);
  const isMember = (group: number): boolean =>
    (host.node?.replicas.get(group)?.lasting.epoch ?? 0) > 0;
  await ground.reach(() => region.groups.every(isMember), 'the log replica does not become a member');
  await ground.atRest();
  region.kill(host.id);
  region.start(away.id);
  await ground.reach(() => away.ready, 'a restarted node does not rejoin');
  for (const { life } of region.controls) life.stop();
  for (let i = 0; i < flippedTimes; i += 1) damage(host, random, flipped(random), segmentEnding);
  region.start(host.id);
  await ground.reach(() => host.ready || holds(host), 'a node without replicas is not ready');
  for (const { life } of region.controls) life.goOn();
}

/**
 * Flips bits in the log of a storage node, and then in the log of the node that replaced it
 * temporarily.
 */
const damagedLogs: Drill = async (ground) => {
  const { region, random } = ground;
  const values = await ground.write();
  for (const node of [random.pick(storageNodes), 'l1']) {
    await ground.reach(() => region.mayHarm(node), 'not all nodes are ready');
    region.kill(node);
    damage(region.machine(node), random, flipped(random), segmentEnding);
    region.start(node);
  }
  await ground.holds(values);
  await damagedAndReplaced(ground);
};

/**
 * A bug in the running processes makes all replicas look damaged. No replica may be discarded,
 * and a restart must bring them back.
 */
const allMisread: Drill = async (ground) => {
  const { region, keys } = ground;
  const values = await ground.write();
  await ground.pass(2 * region.times.limits.commitMs * 1_000);
  const readers = region.config.nodes
    .filter(({ role }) => role === 'storage')
    .map((node) => {
      region.machine(node.id).tables.misread();
      return region.clientOn(clientHosts[0]!, 500, { ...region.config, nodes: [node] });
    });
  const reads = readers.flatMap(({ client }) => keys.map((key) => client.eventualGet(key)));
  await ground.done(Promise.allSettled(reads), 'a read of damaged items');
  await ground.pass(2 * perSecond);
  for (const node of storageNodes) ground.restart(node);
  await ground.holds(values);
};

/** The disks fill up one after another. Existing items must stay readable. */
const fullDisks: Drill = async (ground) => {
  const { random } = ground;
  const values = await ground.write();
  const nodes = leaderLast(ground);
  const full = ['l1', ...(random.chance(0.5) ? nodes : nodes.toReversed())];
  const ends = [];
  for (const node of full) {
    ends.push(ground.befall('fullDisk', node, 60 * perSecond));
    await ground.withClient(async ({ client }) => {
      const puts = ground.keys.map((key) => client.put(`${key} more`, node, { timeoutMs: 300 }));
      await ground.done(Promise.allSettled(puts), 'a write to a full disk');
    });
    await ground.pass(ground.leaseUs + perSecond);
    await ground.holds(values);
  }
  for (const end of ends) end();
};

/** An archive that hangs must be reported in a node's health status, and must not block writes. */
const silentArchive: Drill = async (ground) => {
  const { objects, machines } = ground.region;
  objects.isSilent = true;
  await ground.write();
  const isTold = (): boolean =>
    [...machines.values()].some(({ node, around }) => {
      const reasons = node && around ? nodeHealth(node, around).reasons : [];
      return reasons.some((reason) => reason.includes('archiving has stalled'));
    });
  await ground.pass(stalledMs * 1_000);
  await ground.reach(isTold, 'a hanging archive is not reported');
};

export const operatorDrills = {
  rollingRestart,
  wipedInTurn,
  otherLease,
  broughtBack,
  damagedLogs,
  allMisread,
  fullDisks,
  silentArchive,
};
