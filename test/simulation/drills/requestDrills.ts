/**
 * Drills in which requests arrive late or twice. The outcome that a client has seen must remain
 * true.
 */
import type { Client } from '../../../src/services/requests/client.ts';
import { clientHosts } from '../faults.ts';
import { storageNodes } from '../simulatedRegion.ts';
import { perSecond, Shortfall } from './ground.ts';
import type { Drill, Ground } from './ground.ts';

/** The client hosts, except the one that the drill context uses. */
const otherHosts = clientHosts.slice(1);

/**
 * Creates a client that is already connected and knows the nodes' clocks, so that it sends requests
 * without delay.
 */
async function warmClient(ground: Ground, host: string, timeoutMs: number): Promise<Client> {
  const { client } = ground.region.clientOn(host, timeoutMs);
  await ground.done(client.put(ground.firstKey, host, { timeoutMs: 10_000 }), 'a write');
  return client;
}

/**
 * Conditional writes are delayed on their way to a node, which may have become the leader by the
 * time they arrive. Each condition is made true only after the client has seen it fail, so a late
 * duplicate would wrongly succeed.
 */
const heldUpRequests: Drill = (ground) =>
  ground.withClient(async ({ client: other }) => {
    const { region, random } = ground;
    const clients = otherHosts.map((host) => region.clientOn(host, 10_000).client);
    const refused: string[] = [];
    const call = async (client: Client, key: string): Promise<void> => {
      if (await client.putIf(key, 'late', 'expected')) return;
      refused.push(key);
      await other.put(key, 'expected');
    };
    const calls: Promise<void>[] = [];
    for (let round = 0; round < 16; round += 1) {
      for (const [i, host] of otherHosts.entries()) {
        if (random.chance(0.3)) {
          const heal = region.network.cut(host, random.pick(storageNodes));
          region.events.in(random.between(perSecond, 2 * perSecond), heal);
        }
        calls.push(call(clients[i]!, `${host} ${round}`).catch(() => undefined));
      }
      ground.unseat();
      await ground.pass(perSecond / 3);
    }
    await ground.done(Promise.all(calls), 'a conditional write');
    const read = await ground.done(Promise.all(refused.map((key) => other.get(key))), 'a read');
    const key = refused[read.indexOf('late')];
    if (key !== undefined)
      throw new Shortfall(`'${key}' is written after its condition was reported as failed`);
  });

/**
 * A request arrives seconds after its client has timed out, at a leader that has not changed in the
 * meantime.
 */
const outdatedRequest: Drill = async (ground) => {
  const { region, firstKey } = ground;
  const client = await warmClient(ground, otherHosts[0]!, 1_000);
  const heal = region.network.cut(otherHosts[0]!, region.leader);
  await ground.done(Promise.allSettled([client.put(firstKey, 'late')]), 'a write');
  await ground.pass(perSecond);
  const values = await ground.write();
  heal();
  await ground.pass(2 * perSecond);
  await ground.holds(values);
};

/**
 * A response is lost, and the client retries after more writes by other clients than a small
 * deduplication table holds.
 */
const lostAnswer: Drill = async (ground) => {
  const { region, firstKey } = ground;
  const client = await warmClient(ground, otherHosts[0]!, 10_000);
  const heal = region.network.cut(region.leader, otherHosts[0]!);
  const asked = Promise.allSettled([client.put(firstKey, 'first')]);
  await ground.pass(perSecond / 10);
  await ground.withClient(({ client: other }) => {
    const puts = Array.from({ length: 320 }, () => other.put(firstKey, 'later'));
    return ground.done(Promise.all(puts), 'a write');
  });
  const values = await ground.write();
  await ground.pass(perSecond);
  heal();
  await ground.done(asked, 'a write');
  await ground.holds(values);
};

const lateRequests: Drill = async (ground) => {
  await outdatedRequest(ground);
  await lostAnswer(ground);
};

export const requestDrills = { heldUpRequests, lateRequests };
