/**
 * Global tables of version 2017.11.29 when a region is slow. A site is one region with its
 * endpoints. Regions call each other to `join` a global table and to `merge` replicated items.
 */
import { expect, it, vi } from 'vitest';
import { parseCall } from '../../../src/api/global/callCodec.ts';
import type { Call } from '../../../src/api/global/calls.ts';
import {
  ask,
  create,
  itemOf,
  itemsOf,
  TableName,
  untilActive,
  updatesOf,
} from '../../simulation/globalCalls.ts';
import { inRegions } from '../../simulation/multiRegion.ts';
import type { MultiRegionSimulation, Site } from '../../simulation/multiRegion.ts';

const GlobalTableName = TableName;
const StreamSpecification = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' };

const globalTableRequest = (...sites: readonly Site[]): object => ({
  GlobalTableName,
  ReplicationGroup: sites.map(({ name }) => ({ RegionName: name })),
});

async function createEverywhere(simulation: MultiRegionSimulation): Promise<void> {
  await Promise.all(simulation.sites.map((site) => create(site, { StreamSpecification })));
  await untilActive(simulation, simulation.sites);
}

/** Blocks calls of one kind in a region, until the returned function is called. */
function blockCalls({ endpoints }: Site, kind: Call['kind']): () => void {
  let unblock = (): void => undefined;
  const blocked = new Promise<void>((resolve) => (unblock = resolve));
  for (const endpoint of endpoints.all) {
    const reply = endpoint.reply.bind(endpoint);
    vi.spyOn(endpoint, 'reply').mockImplementation(async (call) => {
      if (parseCall(call).kind === kind) await blocked;
      return reply(call);
    });
  }
  return unblock;
}

it('adds no replica through a call that arrives after its request has failed, and accepts a retry', () =>
  inRegions(['east', 'west'], async (simulation, east, west) => {
    await createEverywhere(simulation);
    const unblock = blockCalls(west, 'join');
    const attempt = async (): Promise<string | undefined> =>
      (await east.endpoints.ask('CreateGlobalTable', globalTableRequest(east, west))).error;
    expect(await attempt()).toBe('ServiceUnavailable');
    unblock();
    await simulation.seconds(1);
    expect(await attempt()).toBeUndefined();
  }));

it('does not count an item that has yet to be sent to a new replica as a difference', () =>
  inRegions(['east', 'west'], async (simulation, east, west) => {
    await createEverywhere(simulation);
    await ask(east, 'CreateGlobalTable', globalTableRequest(east));
    await ask(east, 'PutItem', itemOf('a', 'first'));
    const unblock = blockCalls(west, 'merge');
    const ReplicaUpdates = updatesOf('Create', west);
    await ask(east, 'UpdateGlobalTable', { GlobalTableName, ReplicaUpdates });
    // Long enough for two comparisons of the replicas.
    await simulation.seconds(13);
    const links = simulation.sites
      .flatMap(({ endpoints }) => endpoints.all)
      .flatMap(({ context }) => [...context.regions.links.values()]);
    expect(links.map(({ differences }) => differences)).toEqual([0, 0, 0, 0]);
    unblock();
    await simulation.seconds(1);
    expect(await itemsOf(west)).toEqual({ a: 'first' });
  }));
