/**
 * When two of three disks are full, reads still succeed, and writes fail with an error that names
 * the full disks.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Unavailable } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { SteppedRegion } from '../replica/steppedRegion.ts';

const leaseMs = 2_000;
const timeoutMs = 3_000;

let region: SteppedRegion;
let client: Client;
beforeEach(async () => {
  region = await SteppedRegion.start(1, leaseMs);
  client = region.client('user', timeoutMs);
  await region.pass(5_000);
});
afterEach(async () => {
  client.close();
  await region.close();
});

async function outcomeOf<T>(work: Promise<T>): Promise<T | Error> {
  let isSettled = false;
  const outcome = work.catch((error: Error) => error).finally(() => (isSettled = true));
  while (!isSettled) await region.pass(100);
  return outcome;
}

/** Fills the node's disk, and writes once so that the node notices. */
async function fillDisk(node: string): Promise<void> {
  region.nodesWithFullDisk.add(node);
  await outcomeOf(client.put('last', node));
  expect(region.nodes.get(node)!.mode).toBe('readOnly');
}

it('reads continue, writes fail with the reason, and writes resume once a disk has space', async () => {
  expect(await outcomeOf(client.put('k', 'v'))).toBeUndefined();
  const [leader = ''] = region.serving(1);
  const [other = '', third = ''] = ['n1', 'n2', 'n3'].filter((node) => node !== leader);
  await fillDisk(other);
  expect(await outcomeOf(client.put('k', 'w'))).toBeUndefined();
  await fillDisk(leader);
  await region.pass(5 * leaseMs);

  expect(await outcomeOf(client.get('k'))).toBe('w');
  const refused = await outcomeOf(client.put('k', 'x'));
  const fullNodes = [leader, other].sort().join(', ');
  expect(refused).toBeInstanceOf(Unavailable);
  expect((refused as Error).message).toContain(
    `rejects writes: the disks of ${fullNodes} are full`,
  );

  region.nodesWithFullDisk.delete(other);
  await region.restart(other, leaseMs);
  await region.pass(3 * leaseMs);
  expect(await outcomeOf(client.put('k', 'y'))).toBeUndefined();
  expect(region.serving(1)).not.toContain(leader);
  expect(region.nodes.get(third)!.mode).toBe('up');
});

it('a leader hands over if only its own disk is full', async () => {
  const [leader = ''] = region.serving(1);
  await fillDisk(leader);
  await region.pass(2 * leaseMs);
  expect(region.serving(1)).toHaveLength(1);
  expect(region.serving(1)).not.toContain(leader);
  expect(await outcomeOf(client.put('k', 'v'))).toBeUndefined();
});
