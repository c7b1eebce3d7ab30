/**
 * A fault holds up truncation, and no control plane is there to remedy it. Memory must stay bounded,
 * and whoever was left behind must recover by itself.
 */
import { describe, expect, it, vi } from 'vitest';
import { NodeControlClient } from '../../../src/services/control/nodeControlClient.ts';
import { commandSize } from '../../../src/services/replica/commandCodec.ts';
import { unattendedCopyMs } from '../../../src/services/replica/copying/catchUp.ts';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import type { MemoryLimits } from '../../../src/services/replica/limits.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { isScratchFile } from '../../../src/storage/scratchFiles.ts';
import { bankTable, createBank } from '../../simulation/bankRequests.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { clientHosts } from '../../simulation/faults.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';
import type { SimulatedRegion } from '../../simulation/simulatedRegion.ts';

interface Load {
  readonly perSecond: number;
  readonly bytes: number;
}

const lightLoad: Load = { perSecond: 2, bytes: 10 };
/** In ten seconds, this fills several chunks of evicted entries. */
const heavyLoad: Load = { perSecond: 5, bytes: 40_000 };
const earlyEviction: Partial<MemoryLimits> = { evictAfterMs: 1_000 };

/** One group, with its nodes named after their roles at the start. */
class Scene {
  readonly region: SimulatedRegion;
  readonly seconds: RegionFixture['seconds'];
  readonly leader: string;
  readonly follower: string;
  readonly laggard: string;
  readonly #group: number;
  readonly #client: ReturnType<SimulatedRegion['clientOn']>['client'];
  readonly #written = new Map<string, string>();

  constructor({ region, seconds }: RegionFixture, group = 1) {
    this.region = region;
    this.seconds = seconds;
    this.#group = group;
    this.#client = region.clientOn(clientHosts[0]!, 10_000).client;
    this.leader = storageNodes.find((node) => this.replicaOn(node).serving)!;
    const followers = storageNodes.filter((node) => node !== this.leader);
    this.follower = followers[0]!;
    this.laggard = followers[1]!;
  }

  replicaOn(node: string): Replica {
    return this.region.machine(node).replica(this.#group)!;
  }

  bytesInMemory(node: string): number {
    const { state, progress } = this.replicaOn(node);
    const commands = [...state.log.slice(state.log.base + 1), ...progress.entries];
    return commands.reduce((bytes, command) => bytes + commandSize(command), 0);
  }

  scratchFilesOn(node: string): readonly string[] {
    const names = [...this.region.machine(node).disk.files.keys()];
    return names.filter(isScratchFile);
  }

  async write(seconds: number, { perSecond, bytes }: Load): Promise<void> {
    for (let count = 0; count < seconds * perSecond; count += 1) {
      const key = `key ${this.#written.size}`;
      const value = key.padEnd(bytes);
      this.#written.set(key, value);
      await Promise.all([this.#client.put(key, value), this.seconds(1 / perSecond)]);
    }
  }

  /** Returns a function that reconnects the laggard, without the messages that it has missed. */
  isolateLaggard(): () => void {
    const { network, hosts } = this.region;
    const heals = hosts.flatMap((other) => [
      network.cut(this.laggard, other),
      network.cut(other, this.laggard),
    ]);
    return () => {
      network.reset(this.laggard);
      for (const heal of heals) heal();
    };
  }

  hangLaggardsDisk(): () => void {
    const diskState = this.region.machine(this.laggard).state;
    diskState.isStalled = true;
    return () => (diskState.isStalled = false);
  }

  lose(node: string): void {
    this.region.machine(node).isKeptDown = true;
    this.region.powerOff(node);
  }

  async buildOn(node: string): Promise<void> {
    const { region } = this;
    const proc = region.spawnProcess('control');
    const wire = region.network.wireOf(proc);
    const nodes = new NodeControlClient({ region: region.config, wire, clock: proc.clock });
    await nodes.ask(node, this.#group, { kind: 'build', source: this.leader });
    nodes.close();
    await this.seconds(2);
  }

  async replaceFollowerByLogReplica(): Promise<void> {
    await this.buildOn('l1');
    const { epoch, group } = this.replicaOn(this.leader).state;
    const storage = group.members.filter((member) => !member.startsWith(this.follower));
    const members = [...storage, this.replicaOn('l1').state.group.id];
    expect(this.replicaOn(this.leader).reconfigure({ epoch, members, storage })).toBe(true);
    await this.seconds(4);
  }

  expectEvictedOn(node: string): void {
    const firstMissedSlot = this.replicaOn(this.laggard).state.log.length + 1;
    expect(this.replicaOn(node).state.log.isEvicted(firstMissedSlot)).toBe(true);
  }

  /** Requires that the group takes writes, and that the laggard can serve every write so far. */
  async expectRecovery(): Promise<void> {
    await this.seconds(10);
    await this.write(1, lightLoad);
    this.replicaOn(this.laggard).campaign();
    await this.seconds(4);
    expect(this.replicaOn(this.laggard).serving).toBe(true);
    expect(this.replicaOn(this.laggard).progress.entries).toHaveLength(0);
    for (const [key, value] of this.#written) expect(await this.#client.get(key)).toBe(value);
  }
}

function withLimits(
  limits: Partial<MemoryLimits>,
  work: (fixture: RegionFixture) => Promise<void>,
): Promise<void> {
  const times = { ...faultFreeTimes, limits: { ...defaultLimits, ...limits } };
  return withRegionFixture(work, undefined, 1, times);
}

function withScene(
  limits: Partial<MemoryLimits>,
  work: (scene: Scene) => Promise<void>,
): Promise<void> {
  return withLimits(limits, async (fixture) => {
    for (const { proc } of fixture.region.controls) proc.pause();
    await fixture.seconds(5);
    await work(new Scene(fixture));
  });
}

describe('the log in memory', () => {
  it('is no larger after ten minutes of a cut than after two, within 20 %', { tags: 'full' }, () =>
    withScene({}, async (scene) => {
      const reconnect = scene.isolateLaggard();
      await scene.write(120, lightLoad);
      const early = new Map(storageNodes.map((node) => [node, scene.bytesInMemory(node)]));
      await scene.write(480, lightLoad);
      for (const [node, bytes] of early)
        expect(scene.bytesInMemory(node)).toBeLessThanOrEqual(1.2 * bytes);
      reconnect();
      await scene.expectRecovery();
      expect(storageNodes.flatMap((node) => scene.scratchFilesOn(node))).toEqual([]);
    }),
  );

  it('is bounded by size before its entries are old', { tags: 'full' }, () => {
    const evictAfterBytes = 2 << 20;
    return withScene({ evictAfterBytes }, async (scene) => {
      scene.isolateLaggard();
      await scene.write(15, heavyLoad);
      for (const node of storageNodes)
        expect(scene.bytesInMemory(node)).toBeLessThan(1.25 * evictAfterBytes);
    });
  });

  it('is not evicted in a healthy group', { tags: 'full' }, () =>
    withScene({}, async (scene) => {
      await scene.write(45, lightLoad);
      expect(storageNodes.map((node) => scene.replicaOn(node).state.log.base)).toEqual([0, 0, 0]);
    }),
  );

  it('stops growing on a follower whose disk hangs', () =>
    withScene(earlyEviction, async (scene) => {
      const repair = scene.hangLaggardsDisk();
      await scene.write(8, lightLoad);
      const bytes = scene.bytesInMemory(scene.laggard);
      await scene.write(8, lightLoad);
      expect(scene.bytesInMemory(scene.laggard)).toBe(bytes);
      scene.expectEvictedOn(scene.leader);
      repair();
      await scene.expectRecovery();
    }));

  it('stops growing on a follower whose item store alone hangs', { tags: 'full' }, () =>
    withScene({}, async (scene) => {
      const diskState = scene.region.machine(scene.laggard).state;
      diskState.areItemsHung = true;
      await scene.write(35, lightLoad);
      const bytes = scene.bytesInMemory(scene.laggard);
      await scene.write(5, lightLoad);
      expect(scene.bytesInMemory(scene.laggard)).toBe(bytes);
      diskState.areItemsHung = false;
      await scene.expectRecovery();
    }),
  );

  it('stops growing on the only storage member while its item store hangs', () =>
    withScene({}, async (scene) => {
      const leader = scene.replicaOn(scene.leader);
      const { epoch, group } = leader.state;
      expect(leader.reconfigure({ epoch, members: group.members, storage: [group.id] })).toBe(true);
      await scene.seconds(4);
      const diskState = scene.region.machine(scene.leader).state;
      diskState.areItemsHung = true;
      await scene.write(1, lightLoad);
      await scene.seconds(35);
      const bytes = scene.bytesInMemory(scene.leader);
      const pendingWrites = scene.write(1, lightLoad);
      await scene.seconds(2);
      expect(scene.bytesInMemory(scene.leader)).toBe(bytes);
      expect(leader.serving).toBe(true);
      diskState.areItemsHung = false;
      await pendingWrites;
    }));

  it('stops growing on a future member that nobody attends to', { tags: 'full' }, () =>
    withScene({}, async (scene) => {
      await scene.buildOn('l1');
      await scene.write(unattendedCopyMs / 1_000, lightLoad);
      const bytes = scene.bytesInMemory('l1');
      await scene.write(5, lightLoad);
      expect(scene.bytesInMemory('l1')).toBe(bytes);
      await scene.buildOn('l1');
      expect(scene.bytesInMemory('l1')).toBeGreaterThan(bytes);
    }),
  );

  it(
    'is evicted while the archive fails, and the next leader archives all of it',
    { tags: 'full' },
    () =>
      withScene(earlyEviction, async (scene) => {
        const { objects } = scene.region;
        objects.isFailing = true;
        await scene.write(10, heavyLoad);
        const { log, commit } = scene.replicaOn(scene.follower).state;
        expect(log.base - log.truncated).toBeGreaterThan(25);
        scene.replicaOn(scene.follower).campaign();
        await scene.seconds(1);
        objects.isFailing = false;
        await scene.seconds(30);
        const { archive } = scene.region.machine(scene.follower).node!.archiver!;
        expect(await archive.firstListedSlot(1)).toBe(1);
        expect(await archive.lastSegmentSlot(1)).toBeGreaterThanOrEqual(commit);
      }),
  );
});

describe('a member that lacks evicted entries', () => {
  it.each(['leader', 'follower'] as const)(
    'recovers if it returns as the %s fails',
    { tags: 'full' },
    (role) =>
      withScene(earlyEviction, async (scene) => {
        const reconnect = scene.isolateLaggard();
        await scene.write(10, heavyLoad);
        scene.expectEvictedOn(scene.leader);
        scene.expectEvictedOn(scene.follower);
        scene.lose(scene[role]);
        reconnect();
        await scene.expectRecovery();
      }),
  );

  it(
    'wins an election with the vote of a log replica that joined in its absence',
    { tags: 'full' },
    () =>
      withScene(earlyEviction, async (scene) => {
        const reconnect = scene.isolateLaggard();
        await scene.write(6, heavyLoad);
        await scene.replaceFollowerByLogReplica();
        await scene.write(10, heavyLoad);
        scene.expectEvictedOn('l1');
        scene.lose(scene.leader);
        scene.lose(scene.follower);
        reconnect();
        await scene.expectRecovery();
      }),
  );

  it('does not send them back to a voter when it repeats an interrupted election', () =>
    withScene(earlyEviction, async (scene) => {
      await scene.replaceFollowerByLogReplica();
      const reconnect = scene.isolateLaggard();
      await scene.write(6, heavyLoad);
      await scene.seconds(4);
      scene.expectEvictedOn('l1');
      scene.lose(scene.leader);
      scene.lose(scene.follower);
      const voter = scene.replicaOn('l1');
      const { base } = voter.state.log;
      const receive = voter.receive.bind(voter);
      const joinStartByRound = new Map<number, number>();
      const losingJoins = vi.spyOn(voter, 'receive').mockImplementation((message, ...rest) => {
        if (message.type === 'join') joinStartByRound.set(message.ballot.round, message.start);
        else receive(message, ...rest);
      });
      reconnect();
      await scene.seconds(5);
      scene.replicaOn(scene.laggard).campaign();
      await scene.seconds(1);
      expect(joinStartByRound.size).toBeGreaterThan(1);
      expect([...joinStartByRound.values()].at(-1)).toBe(base);
      losingJoins.mockRestore();
      await scene.expectRecovery();
    }));

  it('recovers from a survivor whose scratch file is damaged', () =>
    withScene(earlyEviction, async (scene) => {
      const reconnect = scene.isolateLaggard();
      await scene.write(10, heavyLoad);
      const [name] = scene.scratchFilesOn(scene.leader);
      scene.region.machine(scene.leader).disk.files.get(name!)!.cached[1_000]! ^= 1;
      scene.lose(scene.follower);
      reconnect();
      await scene.expectRecovery();
    }));

  it('starts the child of a split among them', { tags: 'full' }, () =>
    withLimits(earlyEviction, async (fixture) => {
      const { region, endpoints, first, seconds } = fixture;
      await endpoints.askUntilDone('CreateTable', createBank);
      const table = await first.context.tables.findWhenCreated(bankTable);
      const parent = first.context.items.groupsOf(table!.id)[0]!;
      await seconds(1);
      const scene = new Scene(fixture, parent);
      scene.lose('l1');
      const reconnect = scene.isolateLaggard();
      const control = region.controls[0]!;
      const { child } = await control.splitter.split(bankTable, keyHashAtFraction(2, 16));
      control.proc.pause();
      const itemCount = 200;
      for (let index = 0; index < itemCount; index += 1) {
        const Item = { k: { S: `item ${index}` } };
        await endpoints.askUntilDone('PutItem', { TableName: bankTable, Item });
      }
      await seconds(5);
      scene.expectEvictedOn(scene.follower);
      const { log, commit } = region.machine(scene.follower).replica(child)!.state;
      expect(log.base).toBeGreaterThan(log.truncated);
      scene.lose(scene.leader);
      reconnect();
      await seconds(15);
      expect(region.machine(scene.laggard).replica(child)!.state.commit).toBeGreaterThanOrEqual(
        commit,
      );
      const scan = { TableName: bankTable, ConsistentRead: true, Select: 'COUNT' };
      expect(await endpoints.askUntilDone('Scan', scan)).toMatchObject({ Count: itemCount });
    }),
  );
});
