/** The global index that comes and goes while the table of tableWorkload.ts is written to. */
import { retryUs } from './endpoints.ts';
import type { Endpoints } from './endpoints.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { SimulatedEndpoint } from './simulatedEndpoint.ts';
import { askedFor, deleteLater, makeLater } from './tableCalls.ts';

/** Each is written by every endpoint. */
const racedItems = 8;
const racedUs = 50_000;

/** Whoever was not answered finds it done, or under way. */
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
  /** Nobody else writes partition keys that begin so: a later write would mend what is wrong with an entry. */
  readonly name: string;
  /** The endpoint that makes the index ends before it has told the groups of it. */
  readonly isBrokenOff: boolean;
}

/** The index is made, and at once items are written by who knows of it, and by who does not yet. */
export async function raceWithLater({ endpoints, random, name, isBrokenOff }: Race): Promise<void> {
  const put = async (at: SimulatedEndpoint, k: string): Promise<void> => {
    const item = { s: 0, g: 'x', n: random.below(1_000), v: k };
    const { operation, request } = askedFor(k, { kind: 'put', item }, true);
    await endpoints.insist(operation, request, { at });
  };
  const maker = random.pick(endpoints.all);
  const others = endpoints.all.filter((each) => each !== maker);
  // So they have the table as it is before.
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
