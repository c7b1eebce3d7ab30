/** Delays all traffic between real nodes, while the control plane and the client reach them at once. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startProcessRegion } from './processRegion.ts';
import { createRelayNetwork } from './relayNetwork.ts';

const roundTripMs = 1_000;
/** The default. No lease can be held that is shorter than a round trip. */
const leaseMs = 2_000;

it(
  'the followers of a dead leader elect another at a round trip of one second',
  { timeout: 180_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'triad-slow-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const network = await createRelayNetwork(folder);
    onTestFinished(() => network.close());
    const region = await startProcessRegion({ groups: 1, leaseMs, configOf: network.configOf });
    onTestFinished(() => region.close());
    await region.client.put('before', 'fast links');

    network.slowAll(roundTripMs);
    const startedMs = performance.now();
    await region.client.put('before', 'slow links');
    expect(performance.now() - startedMs).toBeGreaterThan(0.9 * roundTripMs);
    const leader = await region.leaderOf(1);
    await region.dev.halt(leader);

    expect(await region.leaderOf(1)).not.toBe(leader);
    await region.client.put('after', 'the failover', { timeoutMs: 60_000 });
    expect(await region.client.get('before')).toBe('slow links');
  },
);
