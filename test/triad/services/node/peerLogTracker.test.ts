/**
 * Tests how peers detect a node whose folder has been rolled back to an older copy, and make that
 * node stop. Each node reports the ID of its log (`log`), its position in that log, and how many
 * times it has started (`starts`).
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { PeerLogTracker } from '../../../../src/services/node/disk/peerLogTracker.ts';
import type { NodePosition } from '../../../../src/services/node/disk/peerLogTracker.ts';
import type { GroupMessage } from '../../../../src/services/replica/messageCodec.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import type { Disk } from '../../../../src/platform/disk.ts';

const ids = ['n1', 'n2', 'n3'];
const anyMessage: GroupMessage = { type: 'answer', from: 'n1-1', number: 1, hears: true };

/** A cluster with instant message delivery, in which each node's disk survives its restarts. */
class Cluster {
  readonly positions = new Map<string, NodePosition>(
    ids.map((id) => [id, { log: `${id} a`, position: 1, starts: 1 }]),
  );
  readonly disks = new Map<string, Disk>(ids.map((id) => [id, memoryDisk()]));
  readonly running = new Map<string, PeerLogTracker>();
  readonly stoppedNodes: string[] = [];
  /** The nodes that were notified that messages they sent may have been lost. */
  readonly notifiedOfLoss: string[] = [];

  async start(node: string): Promise<void> {
    const noopTimer = { cancel: () => undefined };
    const tracker = await PeerLogTracker.open({
      node,
      disk: this.disks.get(node)!,
      region: { nodes: ids.map((id) => ({ id })) as never },
      clock: {
        nowMs: () => 0,
        every: () => noopTimer,
        after: () => noopTimer,
        soon: () => undefined,
      },
      ownPosition: () => this.positions.get(node)!,
      peers: {
        send: (to, group, message) =>
          void this.running.get(to)?.shouldDeliver(node, group, message),
        flush: () => undefined,
      },
      onRolledBack: () => this.stoppedNodes.push(node),
      onMessagesLost: () => this.notifiedOfLoss.push(node),
    });
    this.running.set(node, tracker);
    // Connections open in both directions, so every node reports its position.
    for (const peer of this.running.values()) peer.reportToAll();
  }

  async stop(node: string): Promise<void> {
    const tracker = this.running.get(node);
    this.running.delete(node);
    await tracker?.close();
  }

  setPosition(node: string, position: number, starts = 1, log = `${node} a`): void {
    this.positions.set(node, { log, position, starts });
    this.running.get(node)?.reportToAll();
  }
}

describe('the tracker of peer log positions', () => {
  let cluster: Cluster;
  beforeEach(async () => {
    cluster = new Cluster();
    for (const id of ids) await cluster.start(id);
    cluster.setPosition('n1', 50);
  });
  afterEach(() => Promise.all(ids.map((id) => cluster.stop(id))));

  it('ignores a node that was declared lost, for however many groups', async () => {
    await cluster.stop('n1');
    for (let group = 0; group < 200; group += 1) await cluster.running.get('n2')!.markLost(['n1']);
    cluster.setPosition('n1', 60, 2);
    await cluster.start('n1');
    expect([
      cluster.stoppedNodes[0],
      cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage),
    ]).toEqual(['n1', false]);
  });

  it('writes the changes of all waiting callers at once', async () => {
    await cluster.stop('n1');
    await cluster.stop('n3');
    const syncFolder = vi.spyOn(cluster.disks.get('n2')!, 'syncFolder');
    await Promise.all(['n1', 'n3'].map((id) => cluster.running.get('n2')!.markLost([id])));
    expect(syncFolder).toHaveBeenCalledTimes(1);
    cluster.setPosition('n2', 60, 2);
    // n2 is not closed first, because that would save again.
    await cluster.start('n2');
    for (const id of ['n1', 'n3']) {
      cluster.setPosition(id, 60, 2);
      await cluster.start(id);
      expect(cluster.running.get('n2')?.shouldDeliver(id, 1, anyMessage)).toBe(false);
      await cluster.stop(id);
    }
  });

  it('accepts a node that restarts at or beyond its last position', async () => {
    await cluster.stop('n1');
    cluster.setPosition('n1', 60, 2);
    await cluster.start('n1');
    expect([
      cluster.stoppedNodes,
      cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage),
    ]).toEqual([[], true]);
  });

  it('stops a node that restarts from an older copy, and ignores its messages', async () => {
    await cluster.stop('n1');
    cluster.setPosition('n1', 40, 2);
    await cluster.start('n1');
    expect(new Set(cluster.stoppedNodes)).toEqual(new Set(['n1']));
    expect(cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage)).toBe(false);
    expect(cluster.running.get('n3')?.rolledBackNodes).toEqual(['n1']);
    expect(cluster.running.get('n2')?.shouldDeliver('n3', 1, anyMessage)).toBe(true);
  });

  it('stops a node whose copy lacks only one start, however much it has written since', async () => {
    await cluster.stop('n1');
    cluster.setPosition('n1', 90);
    await cluster.start('n1');
    expect(cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage)).toBe(false);
    expect(new Set(cluster.stoppedNodes)).toEqual(new Set(['n1']));
  });

  it('remembers positions after all nodes have restarted', async () => {
    for (const id of ids) await cluster.stop(id);
    for (const id of ids) cluster.setPosition(id, 1, 2);
    cluster.setPosition('n1', 40, 2);
    for (const id of ids) await cluster.start(id);
    expect(cluster.running.get('n3')?.shouldDeliver('n1', 1, anyMessage)).toBe(false);
    expect(new Set(cluster.stoppedNodes)).toEqual(new Set(['n1']));
  });

  it('accepts a wiped node, but not its previous folder', async () => {
    await cluster.stop('n1');
    cluster.setPosition('n1', 1, 1, 'n1 b');
    await cluster.start('n1');
    expect([
      cluster.stoppedNodes,
      cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage),
    ]).toEqual([[], true]);
    await cluster.stop('n1');
    cluster.setPosition('n1', 70, 2);
    await cluster.start('n1');
    expect(cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage)).toBe(false);
    expect(new Set(cluster.stoppedNodes)).toEqual(new Set(['n1']));
  });

  it('accepts a node again at once after mistaking a late report of its old process for a rollback', async () => {
    await cluster.stop('n1');
    cluster.setPosition('n1', 60, 2);
    await cluster.start('n1');
    const lateReport = JSON.stringify({ log: 'n1 a', position: 50, starts: 1, run: 'ended' });
    // A position report travels as a `question` for this reserved group number, in its `from`
    // field.
    const positionReportGroup = 2 ** 32 + 2;
    cluster.running
      .get('n2')
      ?.shouldDeliver('n1', positionReportGroup, { type: 'question', from: lateReport, number: 0 });
    expect(cluster.running.get('n2')?.shouldDeliver('n1', 1, anyMessage)).toBe(true);
    expect([cluster.stoppedNodes, cluster.notifiedOfLoss]).toEqual([[], ['n1']]);
  });
});
