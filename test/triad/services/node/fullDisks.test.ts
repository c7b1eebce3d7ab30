/**
 * When two of three disks are full, reads still succeed, and writes fail with an error that names
 * the full disks.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Unavailable } from '../../../../src/services/requests/client.ts';
import type { Client } from '../../../../src/services/requests/client.ts';
import { SteppedRegion } from '../replica/steppedRegion.ts';

const leaseMs = 2_000;
const timeoutMs = 3_000;

let region: SteppedRegion;
let client: Client;
beforeEach(async () => {
  region = await SteppedRegion.start(1, leaseMs);
  client = region.client('user', timeoutMs);
  await region.advance(5_000);
});
afterEach(async () => {
  client.close();
  await region.close();
});

/** Advances simulated time until `work` settles, and returns its result or its error. */
async function outcomeOf<T>(work: Promise<T>): Promise<T | Error> {
  let isSettled = false;
  const outcome = work.catch((error: Error) => error).finally(() => (isSettled = true));
  while (!isSettled) await region.advance(100);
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
  const [fullFollower = '', healthyFollower = ''] = ['n1', 'n2', 'n3'].filter(
    (node) => node !== leader,
  );
  await fillDisk(fullFollower);
  expect(await outcomeOf(client.put('k', 'w'))).toBeUndefined();
  await fillDisk(leader);
  await region.advance(5 * leaseMs);

  expect(await outcomeOf(client.get('k'))).toBe('w');
  const writeError = await outcomeOf(client.put('k', 'x'));
  const fullNodes = [leader, fullFollower].sort().join(', ');
  expect(writeError).toBeInstanceOf(Unavailable);
  expect((writeError as Error).message).toContain(
    `rejects writes: the disks of ${fullNodes} are full`,
  );

  region.nodesWithFullDisk.delete(fullFollower);
  await region.restart(fullFollower, leaseMs);
  await region.advance(3 * leaseMs);
  expect(await outcomeOf(client.put('k', 'y'))).toBeUndefined();
  expect(region.serving(1)).not.toContain(leader);
  expect(region.nodes.get(healthyFollower)!.mode).toBe('up');
});

it('a leader hands over if only its own disk is full', async () => {
  const [leader = ''] = region.serving(1);
  await fillDisk(leader);
  await region.advance(2 * leaseMs);
  expect(region.serving(1)).toHaveLength(1);
  expect(region.serving(1)).not.toContain(leader);
  expect(await outcomeOf(client.put('k', 'v'))).toBeUndefined();
});
