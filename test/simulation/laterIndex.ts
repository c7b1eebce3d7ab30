/**
 * Creates and deletes a global index, named `later`, while the table of tableWorkload.ts is being
 * written.
 */
import { retryUs } from './endpoints.ts';
import type { Endpoints } from './endpoints.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { SimulatedEndpoint } from './simulatedEndpoint.ts';
import { askedFor, deleteLater, makeLater } from './tableCalls.ts';

/** The number of items in a race. Every endpoint writes each of them. */
const racedItems = 8;
const racedUs = 50_000;

/**
 * Creates or deletes the index. A retry after a lost response finds the change complete or in
 * progress.
 */
export async function changeLater(
  endpoints: Endpoints,
  wish: 'make' | 'delete',
  at: Pick<SimulatedEndpoint, 'ask'> = endpoints,
): Promise<void> {
  const [request, already] =
    wish === 'delete' ? [deleteLater, 'ResourceNotFound'] : [makeLater, 'Validation'];
  for (;;) {
    const { error, json } = await at.ask('UpdateTable', request);
    if (error === undefined || error === already) return;
    if (error !== 'LimitExceeded' && error !== 'ResourceInUse')
      endpoints.expect('UpdateTable', error, json);
    await endpoints.wait(retryUs);
  }
}

export interface Race {
  readonly endpoints: Endpoints;
  readonly random: SeededRandom;
  /**
   * A partition key prefix that no other client writes, because a later write would repair an
   * incorrect index entry.
   */
  readonly name: string;
  /** The endpoint that creates the index is killed before it has notified the groups. */
  readonly isBrokenOff: boolean;
}

/**
 * Creates the index, and immediately writes items both through the endpoint that knows of it and
 * through those that do not yet.
 */
export async function raceWithLater({ endpoints, random, name, isBrokenOff }: Race): Promise<void> {
  const put = async (at: SimulatedEndpoint, k: string): Promise<void> => {
    const item = { s: 0, g: 'x', n: random.below(1_000), v: k };
    const { operation, request } = askedFor(k, { kind: 'put', item }, true);
    await endpoints.insist(operation, request, { at });
  };
  const maker = random.pick(endpoints.all);
  const others = endpoints.all.filter((each) => each !== maker);
  // This makes the other endpoints cache the table's old definition.
  for (const other of others) await put(other, name);
  await changeLater(endpoints, 'make', maker);
  if (isBrokenOff) {
    maker.kill();
    maker.start();
  }
  const write = async (_: unknown, i: number): Promise<void> => {
    for (const at of [maker, ...others]) {
      await endpoints.wait(1 + random.around(racedUs));
      await put(at, `${name} ${i}`);
    }
  };
  await Promise.all(Array.from({ length: racedItems }, write));
}
