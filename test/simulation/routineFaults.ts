/**
 * Simulates the everyday faults of a monitored region, none of which may raise an alarm: failovers,
 * throttling and invalid client requests.
 */
import type { Alarm } from '../../src/services/availability/alarms.ts';
import { sumKinds } from '../../src/services/availability/counts.ts';
import { inCalmRegion } from './calmRegion.ts';
import type { CalmRegion } from './calmRegion.ts';
import type { SeededRandom } from './seededRandom.ts';
import { storageNodes } from './simulatedRegion.ts';
import { customer, MonitoredRegion } from './monitoredRegion.ts';

export interface RoutineFaultOptions {
  readonly seed: number;
  /** The minimum duration. The pause after the last failover may extend it. */
  readonly minutes: number;
  /** The pause after each failover. */
  readonly restSeconds: (random: SeededRandom) => number;
}

export interface Outcome {
  readonly seed: number;
  readonly seconds: number;
  readonly failovers: number;
  readonly raised: readonly Alarm[];
  /** The number of responses that the customer got, by error name or `ok`. */
  readonly answers: Readonly<Record<string, number>>;
  /**
   * The lowest request count in the last window among the endpoints, the clients and each canary.
   */
  readonly fewestCounted: number;
}

const plainTable = (TableName: string): object => ({
  TableName,
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  BillingMode: 'PAY_PER_REQUEST',
});
const oneUnit = { ReadCapacityUnits: 1, WriteCapacityUnits: 1 };
const key = (k: number): object => ({ k: { S: `k${k}` } });
const large = { S: 'x'.repeat(20_000) };

/**
 * A mix of valid requests, invalid ones, and writes that exceed the capacity of the table `small`.
 */
const requests: readonly ((k: number) => readonly [string, object])[] = [
  (k) => ['GetItem', { TableName: 'orders', Key: key(k), ConsistentRead: true }],
  (k) => ['GetItem', { TableName: 'orders', Key: key(k) }],
  (k) => ['PutItem', { TableName: 'orders', Item: key(k) }],
  (k) => [
    'DeleteItem',
    { TableName: 'orders', Key: key(k), ConditionExpression: 'attribute_exists(k)' },
  ],
  (k) => ['PutItem', { TableName: 'small', Item: { ...key(k), large } }],
  (k) => ['GetItem', { TableName: `missing-${k}`, Key: key(k) }],
  () => ['PutItem', { TableName: 'orders', Item: {} }],
];

/**
 * Starts monitoring a region. From then on, the customer sends two requests a second, whether or
 * not they are answered.
 */
export async function startMonitoring(calm: CalmRegion, seed?: number): Promise<MonitoredRegion> {
  const watch = new MonitoredRegion(calm, seed);
  const small = {
    ...plainTable('small'),
    BillingMode: 'PROVISIONED',
    ProvisionedThroughput: oneUnit,
  };
  for (const table of [plainTable('orders'), small])
    await calm.endpoints.askUntilDone('CreateTable', table);
  calm.region.spawnProcess(customer).clock.every(500, () => {
    void watch.ask(...watch.random.pick(requests)(watch.random.below(20)));
  });
  return watch;
}

/** Runs in a new simulation, and stops early if an alarm is raised. */
export function runRoutineFaults({
  seed,
  minutes,
  restSeconds,
}: RoutineFaultOptions): Promise<Outcome> {
  const work = async (calm: CalmRegion): Promise<Outcome> => {
    const watch = await startMonitoring(calm, seed);
    const startedMs = watch.nowMs;
    let failovers = 0;
    while (watch.nowMs < startedMs + minutes * 60_000 && watch.raised.length === 0) {
      await failOver(calm, watch, failovers);
      await calm.seconds(restSeconds(watch.random));
      failovers += 1;
    }
    const { service, canaries } = watch.availability.status();
    const all = [service.served!, service.clients!, ...canaries];
    return {
      seed,
      seconds: Math.floor((watch.nowMs - startedMs) / 1_000),
      failovers,
      raised: watch.raised,
      answers: Object.fromEntries(watch.answers),
      fewestCounted: Math.min(...all.map(({ lately }) => sumKinds(lately).requests)),
    };
  };
  return inCalmRegion(work, (minutes + 60) * 60_000_000, seed);
}

/**
 * A node is killed, loses power or shuts down, and then an endpoint is killed. Both are restarted.
 */
async function failOver(
  { region, endpoints, seconds }: CalmRegion,
  watch: MonitoredRegion,
  round: number,
): Promise<void> {
  const { random } = watch;
  const node = round < 3 ? region.leader : random.pick(storageNodes);
  await seconds(5 + random.below(1_000) / 1_000);
  region[(['powerOff', 'kill', 'close'] as const)[round % 3]!](node);
  await seconds(20);
  region.start(node);
  const endpoint = random.pick(endpoints.all);
  endpoint.kill();
  watch.healthy = endpoints.all.filter((each) => each !== endpoint);
  await seconds(5);
  endpoint.start();
  watch.healthy = endpoints.all;
}
