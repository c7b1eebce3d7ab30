/** A node whose disk stalls accepts no more entries than its log can queue, and keeps running. */
import { expect, it, vi } from 'vitest';
import { connect } from '../../../../src/services/requests/client.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { pendingMax } from '../../../../src/services/node/disk/nodeStorage.ts';
import { StorageNode } from '../../../../src/services/node/storageNode.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { realWire } from '../../../../src/platform/wire.ts';
import { isLong } from '../../../tier.ts';

/** With BISIM_LONG=1, this exceeds the number of appends that the log can queue. */
const writeCount = isLong ? pendingMax + 1_000 : 4_000;

/** An in-memory disk whose fsyncs block while it is halted. */
function haltingDisk(): Disk & { halt(): void; release(): void } {
  const disk = memoryDisk();
  let stall: Promise<void> | undefined;
  let release = (): void => undefined;
  return {
    ...disk,
    async open(name, mode) {
      const file = await disk.open(name, mode);
      return Object.assign(Object.create(file) as typeof file, {
        write: file.write.bind(file),
        read: file.read.bind(file),
        size: file.size.bind(file),
        truncate: file.truncate.bind(file),
        close: file.close.bind(file),
        sync: async () => {
          await stall;
          await file.sync();
        },
      });
    },
    halt() {
      stall = new Promise((resolve) => (release = resolve));
    },
    release() {
      stall = undefined;
      release();
    },
  };
}

it('a follower accepts no more entries than its log can queue, and catches up when the disk resumes', async () => {
  const host = '127.0.0.1';
  const ids = ['n1', 'n2', 'n3'];
  const ports = await freePorts(2 * ids.length, host);
  const nodes = ids.map((id, i) => {
    const [address, http] = [ports[2 * i]!, ports[2 * i + 1]!].map((port) => ({ host, port }));
    return { id, zone: id, role: 'storage' as const, address: address!, http: http! };
  });
  const members = ids.map((node) => ({ replica: `${node}-1`, node, role: 'storage' as const }));
  const region: RegionConfig = {
    region: 'local',
    control: nodes[0]!.http,
    nodes,
    leaseMs: 10_000,
    driftMs: 100,
    groups: [{ number: 1, members }],
    inMemory: true,
  };
  const disk = haltingDisk();
  const fatalErrors: Error[] = [];
  const startedNodes = await Promise.all(
    ids.map((node) =>
      StorageNode.start({
        region,
        node,
        disk: node === 'n3' ? disk : memoryDisk(),
        fresh: true,
        itemsFolder: undefined,
        wire: realWire,
        clock: realClock,
        fetchHealth: () => Promise.reject(new Error('every handshake has a version')),
        onFatalError: (error) => void fatalErrors.push(error),
      }),
    ),
  );
  const client = connect(nodes, 1);
  await client.put('k', 'v');
  disk.halt();
  let remainingWrites = writeCount;
  const writer = async (): Promise<void> => {
    while (remainingWrites > 0) {
      remainingWrites -= 1;
      await client.put('k', 'v');
    }
  };
  await Promise.all(Array.from({ length: 1_000 }, writer));
  disk.release();
  const [leader, , follower] = startedNodes.map((node) => node.replicas.get(1)!);
  await vi.waitFor(() => expect(follower!.state.commit).toBe(leader!.state.commit), 20_000);
  client.close();
  await Promise.all(startedNodes.map((node) => node.close()));
  expect(leader!.state.commit).toBeGreaterThan(writeCount);
  expect(fatalErrors).toEqual([]);
});
