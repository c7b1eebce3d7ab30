/**
 * Tests that faults which come and go do not keep the healer busy, and what `triad status` says
 * about those that stay. The region has the default settings, and a client writes once a second.
 */
import { describe, expect, it } from 'vitest';
import { regionStatus, statusText } from '../../../src/services/control/status/regionStatus.ts';
import { nodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { nodeOf } from '../../../src/services/region/replicaNames.ts';
import { faultFreeTimes } from '../../simulation/calmRegion.ts';
import { SimulatedRegion } from '../../simulation/simulatedRegion.ts';

class Scene {
  readonly region: SimulatedRegion;
  /** The group's nodes in each epoch after the first. */
  readonly changes: string[] = [];
  readonly leaders: string[] = [];
  readonly #client;
  isWriting = true;

  constructor(logHosts: 0 | 1) {
    this.region = new SimulatedRegion(1, { ...faultFreeTimes, logHosts });
    this.region.startAll();
    this.region.startControlPlanes();
    this.#client = this.region.clientOn('c0', 10_000).client;
  }

  async seconds(count: number) {
    const { region } = this;
    for (let second = 0; second < count; second += 1) {
      if (this.isWriting) this.#client.put('k', 'v').catch(() => undefined);
      await region.events.until(region.events.nowUs + 1_000_000, () => false);
      const leader = region.hosts.find((id) => region.machine(id).replica(1)?.serving);
      if (leader === undefined) continue;
      if (leader !== this.leaders.at(-1)) this.leaders.push(leader);
      const { epoch, group } = region.machine(leader).replica(1)!.state;
      const nodes = group.members.map((member) => nodeOf(undefined, member));
      if (epoch > 1) this.changes[epoch - 2] = nodes.join(' ');
    }
  }

  /** Cuts n2 off from `others`, and returns the function that ends that. */
  cut(others: readonly string[]) {
    const { network } = this.region;
    const ends = others.flatMap((id) => [network.cut('n2', id), network.cut(id, 'n2')]);
    return () => ends.forEach((end) => end());
  }

  hang() {
    const { state } = this.region.machine('n2');
    state.isHung = true;
    return () => void (state.isHung = false);
  }

  get status() {
    const { config, hosts } = this.region;
    const health = { ready: true, reasons: [], notes: [] };
    const statuses = hosts.map((id) => nodeStatus(this.region.machine(id).node!, health));
    return regionStatus(config, statuses);
  }
}

async function withScene(logHosts: 0 | 1, work: (scene: Scene) => Promise<void>) {
  const scene = new Scene(logHosts);
  try {
    await scene.seconds(8);
    expect(scene.leaders).toEqual(['n1']);
    await work(scene);
    expect(scene.region.failure).toBeUndefined();
  } finally {
    scene.region.dispose();
  }
}

const peers = ['n1', 'n3', 'l1'];
const faults = {
  'link to the leader': (scene: Scene) => scene.cut(['n1']),
  'links to its peers': (scene: Scene) => scene.cut(peers),
  'link to the control plane': (scene: Scene) => scene.cut(['control']),
  'whole network': (scene: Scene) => scene.cut([...peers, 'control']),
  disk: (scene: Scene) => scene.hang(),
};
const replacedOnce = ['n1 l1 n3', 'n1 n2 n3'];

async function flap(scene: Scene, part: keyof typeof faults, down: number, up: number) {
  for (let round = 0; round < 4; round += 1) {
    const end = faults[part](scene);
    await scene.seconds(down);
    end();
    await scene.seconds(up);
  }
  await scene.seconds(35);
}

describe('a follower that fails again and again', () => {
  it.each([
    { part: 'link to the leader', down: 4, up: 4, changes: [], leaders: ['n1'] },
    { part: 'link to the leader', down: 20, up: 10, changes: [], leaders: ['n1', 'n3'] },
    { part: 'links to its peers', down: 6, up: 6, changes: [], leaders: ['n1'] },
    { part: 'links to its peers', down: 20, up: 20, changes: replacedOnce, leaders: ['n1'] },
    { part: 'link to the control plane', down: 15, up: 5, changes: [], leaders: ['n1'] },
    { part: 'whole network', down: 5, up: 35, changes: replacedOnce, leaders: ['n1'] },
    { part: 'disk', down: 6, up: 2, changes: [], leaders: ['n1'] },
  ] as const)(
    'is replaced at most once: $part down for $down s and up for $up s',
    { tags: 'full' },
    ({ part, down, up, changes, leaders }) =>
      withScene(1, async (scene) => {
        await flap(scene, part, down, up);
        expect({ changes: scene.changes, leaders: scene.leaders }).toEqual({ changes, leaders });
      }),
  );

  // A node is trusted after one silence, and a disk without replicas does not show that it hangs.
  it.each(['whole network', 'disk'] as const)(
    'is replaced twice before long outages of its %s keep it out',
    { tags: 'full' },
    (part) =>
      withScene(1, async (scene) => {
        await flap(scene, part, 20, 10);
        await scene.seconds(30);
        expect(scene.changes).toEqual([...replacedOnce, ...replacedOnce]);
      }),
  );
});

describe('a node whose item store alone hangs', () => {
  it.each([
    ['n1', 'l1 n2 n3'],
    ['n2', 'n1 l1 n3'],
  ])('stops leading and is replaced: %s', { tags: 'full' }, (node, members) =>
    withScene(1, async (scene) => {
      scene.region.machine(node).state.areItemsHung = true;
      await scene.seconds(45);
      expect(scene.changes).toEqual([members]);
    }),
  );
});

describe('an idle group', () => {
  it('replaces a follower that is cut off from its peers', () =>
    withScene(1, async (scene) => {
      scene.isWriting = false;
      await scene.seconds(45);
      expect(scene.status.stalled).toBeUndefined();
      scene.cut(peers);
      await scene.seconds(20);
      expect(scene.changes).toEqual(['n1 l1 n3']);
    }));
});

describe('the status of a region that has no remedy', () => {
  it.each([
    ['links to its peers', 'link', 'its link to the leader on n1 is down'],
    ['disk', 'disk', 'its disk does not complete writes'],
  ] as const)('names the member and its %s, until they recover', (part, cause, text) =>
    withScene(0, async (scene) => {
      const end = faults[part](scene);
      await scene.seconds(15);
      expect(scene.status.stalled).toEqual([{ node: 'n2', leader: 'n1', cause, groups: [1] }]);
      expect(statusText(scene.status)).toContain(`  n2 makes no progress in group 1: ${text}\n`);
      end();
      await scene.seconds(10);
      const { stalled, cutLinks } = scene.status;
      expect([stalled, cutLinks, scene.changes]).toEqual([undefined, undefined, []]);
    }),
  );
});
