/** A further seeded bug for the checks of validatedMembers.slow.test.ts, on real processes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { connect } from '../../../src/services/requests/client.ts';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import type { NodeEntry } from '../../../src/services/region/regionConfig.ts';
import type { ControlOp } from '../../../src/services/requests/requestCodec.ts';
import { realClock } from '../../../src/platform/clock.ts';
import { realWire } from '../../../src/platform/wire.ts';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { createRelayNetwork } from './relayNetwork.ts';
import { buildMutant } from './mutantBuild.ts';
import type { SeededBug } from './mutantBuild.ts';
import { startRecordedRegion } from './recordedRegion.ts';
import type { RecordingResults, RecordedRegion } from './recordedRegion.ts';

const limitMs = 1_800_000;

/** Sends a membership request to a node, as the control plane does. */
async function requestChange(
  { id, address }: NodeEntry,
  region: string,
  op: ControlOp,
): Promise<string> {
  const wire = { wire: realWire, clock: realClock, role: 'control' } as const;
  const link = new NodeLink({ id, address, region, ...wire });
  const response = await link.ask({ group: 1, key: '', op }, 20_000);
  link.close();
  if (typeof response === 'string') throw new Error(`${id} did not answer: ${response}`);
  return response.value ?? '';
}

/** Finds the leader and connects to it alone. A strong read confirms that it still leads. */
async function connectToLeader({ region, calls }: RecordedRegion) {
  for (;;) {
    const leader = await region.leaderOf(1);
    const node = region.dev.region.nodes.filter(({ id }) => id === leader);
    const leaderClient = connect(node, 1, { timeoutMs: 3_000 });
    if ((await calls.get(leaderClient, 'k')) !== undefined) return { leader, leaderClient };
    leaderClient.close();
  }
}

/**
 * Asks a partitioned leader to change the membership, while the other members elect a new leader.
 */
async function reconfigurePartitionedLeader(seededBug: SeededBug): Promise<RecordingResults> {
  const mutantBuild = buildMutant(seededBug);
  const folder = mkdtempSync(join(tmpdir(), 'triad-validated-'));
  const network = await createRelayNetwork(folder);
  const { configOf } = network;
  const { program } = mutantBuild;
  const recorded = await startRecordedRegion({ configOf, program, replacesMembers: true });
  const { region, calls } = recorded;
  try {
    region.kill('control', 'SIGSTOP');
    await calls.put(region.client, 'k');
    const { leader, leaderClient } = await connectToLeader(recorded);
    const { groups, nodes, region: name } = region.dev.region;
    const members = groups[0]!.members;
    const leaderMembers = members.filter(({ node }) => node === leader);
    const followers = members.filter(({ node }) => node !== leader);
    const nodeOf = (id: string): NodeEntry => nodes.find((node) => node.id === id)!;
    const majorityClient = connect(
      followers.map(({ node }) => nodeOf(node)),
      1,
      { timeoutMs: 20_000 },
    );
    const newReplica = await requestChange(nodeOf('l1'), name, { kind: 'build', source: leader });
    for (const { node } of followers) {
      network.cut(node, leader);
      network.cut(leader, node);
    }
    const storage = [...leaderMembers, followers[0]!].map(({ replica }) => replica);
    const change = { epoch: 1, members: [...storage, newReplica], storage };
    await requestChange(nodeOf(leader), name, { kind: 'reconfigure', ...change });
    await calls.put(leaderClient, 'k');
    await calls.put(majorityClient, 'k');
    await calls.get(leaderClient, 'k');
    leaderClient.close();
    majorityClient.close();
    return await recorded.check();
  } finally {
    await recorded.cleanUp();
    await network.close();
    mutantBuild.remove();
    rmSync(folder, { recursive: true });
  }
}

describe.skipIf(!hasJava)('the recording of a region whose members change', () => {
  it(
    'exposes a leader that enters the next epoch before the change is chosen',
    { timeout: limitMs },
    async () => {
      const { history, trace } = await reconfigurePartitionedLeader({
        // The bundler adds a suffix to a name that several modules define.
        find: /return withinEpoch.*state\.log\.append\(command\).*\[sendAccept\]\)\);/,
        replace: `const next = { epoch: epoch + 1, members, storage, opened: slot };
          const step = enter(state, next, state.log.append(command));
          const first = state.commit + 1;
          const apply = { kind: 'apply', first, commands: step.state.log.slice(first) };
          return sendAccept && { ...step, outputs: [apply, ...step.outputs] };`,
      });
      expect(history.verdict).toBe('violation');
      expect(trace.verdict).toBe('violation');
      expect(trace.groups[0]?.rejection?.event?.actions).toEqual(['Reconfigure']);
    },
  );
});
