/**
 * Creates and deletes a global index, named `later`, while the table of tableWorkload.ts is being
 * written.
 */
import { retryUs } from '../endpoints.ts';
import type { Endpoints } from '../endpoints.ts';
import type { SeededRandom } from '../seededRandom.ts';
import type { SimulatedEndpoint } from '../simulatedEndpoint.ts';
import { createLaterIndex, deleteLaterIndex, TableName, toJson } from './items.ts';

/**
 * The number of items that are written in a race with the index's creation. Every endpoint writes
 * each of them.
 */
const raceItemCount = 8;
const raceWritePauseUs = 50_000;

/**
 * Creates or deletes the index. A retry after a lost response finds the change complete or in
 * progress.
 */
export async function changeLaterIndex(
  endpoints: Endpoints,
  change: 'create' | 'delete',
  endpoint: Pick<SimulatedEndpoint, 'ask'> = endpoints,
): Promise<void> {
  const [request, alreadyDoneError] =
    change === 'delete' ? [deleteLaterIndex, 'ResourceNotFound'] : [createLaterIndex, 'Validation'];
  for (;;) {
    const { error, json } = await endpoint.ask('UpdateTable', request);
    if (error === undefined || error === alreadyDoneError) return;
    if (error !== 'LimitExceeded' && error !== 'ResourceInUse')
      endpoints.expectTransient('UpdateTable', error, json);
    await endpoints.wait(retryUs);
  }
}

export interface IndexRace {
  readonly endpoints: Endpoints;
  readonly random: SeededRandom;
  /**
   * A partition key prefix that no other client writes, because a later write would repair an
   * incorrect index entry.
   */
  readonly name: string;
  /** The endpoint that creates the index is killed before it has notified the groups. */
  readonly isInterrupted: boolean;
}

/**
 * Creates the index, and immediately writes items both through the endpoint that knows of it and
 * through those that do not yet.
 */
export async function raceWithIndexCreation({
  endpoints,
  random,
  name,
  isInterrupted,
}: IndexRace): Promise<void> {
  const put = async (endpoint: SimulatedEndpoint, k: string): Promise<void> => {
    const Item = toJson({ k, s: 0, g: 'x', n: random.below(1_000), v: k });
    await endpoints.askUntilDone('PutItem', { TableName, Item }, { at: endpoint });
  };
  const creator = random.pick(endpoints.all);
  const otherEndpoints = endpoints.all.filter((each) => each !== creator);
  // This makes the other endpoints cache the table's old definition.
  for (const other of otherEndpoints) await put(other, name);
  await changeLaterIndex(endpoints, 'create', creator);
  if (isInterrupted) {
    creator.kill();
    creator.start();
  }
  const write = async (_: unknown, i: number): Promise<void> => {
    for (const endpoint of [creator, ...otherEndpoints]) {
      await endpoints.wait(1 + random.exponential(raceWritePauseUs));
      await put(endpoint, `${name} ${i}`);
    }
  };
  await Promise.all(Array.from({ length: raceItemCount }, write));
}
