/**
 * Tests how peers detect a node whose folder has been rolled back to an older copy, and make that
 * node stop.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { OtherLogs } from '../../../src/services/node/disk/otherLogs.ts';
import type { NodePosition } from '../../../src/services/node/disk/otherLogs.ts';
import type { GroupMessage } from '../../../src/services/replica/messageCodec.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import type { Disk } from '../../../src/world/disk.ts';

const ids = ['n1', 'n2', 'n3'];
const any: GroupMessage = { type: 'answer', from: 'n1-1', number: 1, hears: true };

/** A cluster with instant message delivery, in which each node's disk survives its restarts. */
class Meeting {
  readonly at = new Map<string, NodePosition>(
    ids.map((id) => [id, { log: `${id} a`, position: 1, starts: 1 }]),
  );
  readonly disks = new Map<string, Disk>(ids.map((id) => [id, memoryDisk()]));
  readonly up = new Map<string, OtherLogs>();
  readonly stopped: string[] = [];
  /** The nodes that were notified that messages they sent may have been lost. */
  readonly resent: string[] = [];

  async start(node: string): Promise<void> {
    const never = { cancel: () => undefined };
    const others = await OtherLogs.open({
      node,
      disk: this.disks.get(node)!,
      region: { nodes: ids.map((id) => ({ id })) as never },
      clock: { nowMs: () => 0, every: () => never, after: () => never, soon: () => undefined },
      own: () => this.at.get(node)!,
      peers: {
        send: (to, group, message) => void this.up.get(to)?.hears(node, group, message),
        flush: () => undefined,
      },
      behind: () => this.stopped.push(node),
      mayHaveLost: () => this.resent.push(node),
    });
    this.up.set(node, others);
    // Connections open in both directions, so every node reports its position.
    for (const each of this.up.values()) each.tell();
  }

  async end(node: string): Promise<void> {
    const others = this.up.get(node);
    this.up.delete(node);
    await others?.close();
  }

  move(node: string, position: number, starts = 1, log = `${node} a`): void {
    this.at.set(node, { log, position, starts });
    this.up.get(node)?.tell();
  }
}

describe('the tracker of peer log positions', () => {
  let region: Meeting;
  beforeEach(async () => {
    region = new Meeting();
    for (const id of ids) await region.start(id);
    region.move('n1', 50);
  });
  afterEach(() => Promise.all(ids.map((id) => region.end(id))));

  it('ignores a node that was declared lost, for however many groups', async () => {
    await region.end('n1');
    for (let group = 0; group < 200; group += 1) await region.up.get('n2')!.giveUp(['n1']);
    region.move('n1', 60, 2);
    await region.start('n1');
    expect([region.stopped[0], region.up.get('n2')?.hears('n1', 1, any)]).toEqual(['n1', false]);
  });

  it('accepts a node that restarts at or beyond its last position', async () => {
    await region.end('n1');
    region.move('n1', 60, 2);
    await region.start('n1');
    expect([region.stopped, region.up.get('n2')?.hears('n1', 1, any)]).toEqual([[], true]);
  });

  it('stops a node that restarts from an older copy, and ignores its messages', async () => {
    await region.end('n1');
    region.move('n1', 40, 2);
    await region.start('n1');
    expect(new Set(region.stopped)).toEqual(new Set(['n1']));
    expect(region.up.get('n2')?.hears('n1', 1, any)).toBe(false);
    expect(region.up.get('n3')?.behind).toEqual(['n1']);
    expect(region.up.get('n2')?.hears('n3', 1, any)).toBe(true);
  });

  it('stops a node whose copy lacks only one start, however much it has written since', async () => {
    await region.end('n1');
    region.move('n1', 90);
    await region.start('n1');
    expect(region.up.get('n2')?.hears('n1', 1, any)).toBe(false);
    expect(new Set(region.stopped)).toEqual(new Set(['n1']));
  });

  it('remembers positions after all nodes have restarted', async () => {
    for (const id of ids) await region.end(id);
    for (const id of ids) region.move(id, 1, 2);
    region.move('n1', 40, 2);
    for (const id of ids) await region.start(id);
    expect(region.up.get('n3')?.hears('n1', 1, any)).toBe(false);
    expect(new Set(region.stopped)).toEqual(new Set(['n1']));
  });

  it('accepts a wiped node, but not its previous folder', async () => {
    await region.end('n1');
    region.move('n1', 1, 1, 'n1 b');
    await region.start('n1');
    expect([region.stopped, region.up.get('n2')?.hears('n1', 1, any)]).toEqual([[], true]);
    await region.end('n1');
    region.move('n1', 70, 2);
    await region.start('n1');
    expect(region.up.get('n2')?.hears('n1', 1, any)).toBe(false);
    expect(new Set(region.stopped)).toEqual(new Set(['n1']));
  });

  it('accepts a node again at once after mistaking a late report of its old process for a rollback', async () => {
    await region.end('n1');
    region.move('n1', 60, 2);
    await region.start('n1');
    const late = JSON.stringify({ log: 'n1 a', position: 50, starts: 1, run: 'ended' });
    const aboutLogs = 2 ** 32 + 2;
    region.up.get('n2')?.hears('n1', aboutLogs, { type: 'question', from: late, number: 0 });
    expect(region.up.get('n2')?.hears('n1', 1, any)).toBe(true);
    expect([region.stopped, region.resent]).toEqual([[], ['n1']]);
  });
});
