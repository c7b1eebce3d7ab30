/** The log that a replica recovers may hold a large backlog, which must be able to leave memory. */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { realClock as clock } from '../../../../src/platform/clock.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import { ReplicaHost } from '../../../../src/services/node/hosting/hosting.ts';
import { threeNodes } from '../region/threeNodes.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;
const ignore = (): void => undefined;

const openStorage = (disk: Disk): Promise<NodeStorage> =>
  NodeStorage.open({ disk, itemsFolder: undefined, clock, onFull: ignore, onFailed: ignore });

async function startHost(storage: NodeStorage, isFresh: boolean): Promise<ReplicaHost> {
  const region = threeNodes({ leaseMs: 1_000, driftMs: 10 });
  const options = { region, node: 'n1', storage, clock, send: ignore, markDirty: ignore };
  const host = new ReplicaHost(options, new Map());
  await host.start(isFresh);
  return host;
}

it('a restarted replica releases the image from which it recovered', async () => {
  const disk = memoryDisk();
  const firstStorage = await openStorage(disk);
  const firstHost = await startHost(firstStorage, true);
  firstHost.replicas.get(1)!.campaign();
  await firstHost.close();
  await firstStorage.close();

  const storage = await openStorage(disk);
  const imageOf = storage.imageOf.bind(storage);
  const images: WeakRef<object>[] = [];
  // A spy would keep the results alive.
  storage.imageOf = (group) => {
    const image = imageOf(group);
    if (image !== undefined) images.push(new WeakRef(image));
    return image;
  };
  const host = await startHost(storage, false);
  await setImmediate();
  collectGarbage();
  expect(images).not.toEqual([]);
  expect(images.flatMap((image) => image.deref() ?? [])).toEqual([]);
  await host.close();
  await storage.close();
});
