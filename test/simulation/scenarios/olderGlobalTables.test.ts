/** Global tables of version 2017.11.29 when a region is slow. */
import { expect, it, vi } from 'vitest';
import type { Call } from '../../../src/api/global/calls.ts';
import { ask, create, itemOf, itemsOf, TableName, untilActive, updatesOf } from '../globalCalls.ts';
import { inRegions } from '../severalRegions.ts';
import type { SeveralRegions, Site } from '../severalRegions.ts';

const GlobalTableName = TableName;
const StreamSpecification = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' };

const joining = (...sites: readonly Site[]): object => ({
  GlobalTableName,
  ReplicationGroup: sites.map(({ name }) => ({ RegionName: name })),
});

async function createEverywhere(world: SeveralRegions): Promise<void> {
  await Promise.all(world.sites.map((site) => create(site, { StreamSpecification })));
  await untilActive(world, world.sites);
}

/** Blocks calls of one kind in a region, until the returned function is called. */
function hold({ endpoints }: Site, kind: Call['is']): () => void {
  let goOn = (): void => undefined;
  const held = new Promise<void>((done) => (goOn = done));
  for (const endpoint of endpoints.all) {
    const reply = endpoint.reply.bind(endpoint);
    vi.spyOn(endpoint, 'reply').mockImplementation(async (call) => {
      if ((JSON.parse(call) as Call).is === kind) await held;
      return reply(call);
    });
  }
  return goOn;
}

it('adds no replica through a call that arrives after its request has failed, and accepts a retry', () =>
  inRegions(['east', 'west'], async (world, east, west) => {
    await createEverywhere(world);
    const goOn = hold(west, 'join');
    const attempt = async (): Promise<string | undefined> =>
      (await east.endpoints.ask('CreateGlobalTable', joining(east, west))).error;
    expect(await attempt()).toBe('ServiceUnavailable');
    goOn();
    await world.seconds(1);
    expect(await attempt()).toBeUndefined();
  }));

it('does not count an item that has yet to be sent to a new replica as a difference', () =>
  inRegions(['east', 'west'], async (world, east, west) => {
    await createEverywhere(world);
    await ask(east, 'CreateGlobalTable', joining(east));
    await ask(east, 'PutItem', itemOf('a', 'first'));
    const goOn = hold(west, 'merge');
    const ReplicaUpdates = updatesOf('Create', west);
    await ask(east, 'UpdateGlobalTable', { GlobalTableName, ReplicaUpdates });
    // Long enough for two comparisons of the replicas.
    await world.seconds(13);
    const links = world.sites
      .flatMap(({ endpoints }) => endpoints.all)
      .flatMap(({ context }) => [...context.regions.links.values()]);
    expect(links.map(({ differences }) => differences)).toEqual([0, 0, 0, 0]);
    goOn();
    await world.seconds(1);
    expect(await itemsOf(west)).toEqual({ a: 'first' });
  }));
