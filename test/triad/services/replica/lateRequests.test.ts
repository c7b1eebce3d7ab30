/**
 * Tests requests that arrive long after their client has received an outcome, and leaders that
 * resume after they have been replaced.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { defaultLimits } from '../../../../src/services/replica/limits.ts';
import { OutcomeUnknown } from '../../../../src/services/requests/client.ts';
import type { Client } from '../../../../src/services/requests/client.ts';
import { SteppedRegion } from './steppedRegion.ts';

const leaseMs = 2_000;
const timeoutMs = 10_000;
const group = 1;
const tokensMax = 20;

let region: SteppedRegion;
let client: Client;
let otherClient: Client;
beforeEach(async () => {
  region = await SteppedRegion.start(1, leaseMs, { ...defaultLimits, tokens: tokensMax });
  // The first client runs on the host `late`.
  client = region.client('late', timeoutMs);
  otherClient = region.client('other', timeoutMs);
  await region.advance(10_000);
});
afterEach(async () => {
  for (const each of [client, otherClient]) each.close();
  await region.close();
});

/** Advances time until the operation settles, and returns its result or error. */
async function outcomeOf<T>(work: Promise<T>): Promise<T | Error> {
  let isSettled = false;
  const outcome = work.catch((error: Error) => error).finally(() => (isSettled = true));
  for (let ms = 0; !isSettled && ms <= timeoutMs; ms += 100) await region.advance(100);
  return outcome;
}

function leader(): string {
  const [serving, ...others] = region.serving(group);
  expect(others).toEqual([]);
  return serving ?? '';
}

/**
 * Hands leadership over until `to` is the leader or, without `to`, until the leader has changed.
 */
async function handOver(to?: string): Promise<void> {
  const from = leader();
  for (let tries = 0; tries < 30 && leader() !== to; tries += 1) {
    region.nodes.get(leader())!.replicas.get(group)!.relinquish();
    while (region.serving(group).length === 0) await region.advance(100);
    if (to === undefined && leader() !== from) return;
  }
  expect(leader()).toBe(to);
}

describe('a write that reaches a leader late', () => {
  it('is not reported as failed by another leader, and is not applied when it arrives', async () => {
    expect(await outcomeOf(client.put('k', 'a'))).toBeUndefined();
    const firstLeader = leader();
    region.delay('late', firstLeader);
    const pendingWrite = outcomeOf(client.putIf('k', 'c', 'b'));
    await handOver();
    const outcome = await pendingWrite;
    await handOver(firstLeader);
    // From now on, the condition of the delayed write would hold.
    expect(await outcomeOf(otherClient.put('k', 'b'))).toBeUndefined();
    region.release();
    await region.advance(1_000);

    expect(outcome).toBeInstanceOf(OutcomeUnknown);
    expect(await outcomeOf(otherClient.get('k'))).toBe('b');
  });
});

describe('a leader whose machine was suspended', () => {
  it('returns no stale value when it resumes, although its clock was stopped', async () => {
    expect(await outcomeOf(client.put('k', 'old'))).toBeUndefined();
    const firstLeader = leader();
    const reader = region.client('reading', timeoutMs);
    expect(await outcomeOf(reader.get('k'))).toBe('old');
    region.suspend(firstLeader);
    // The read will arrive as soon as the leader resumes, before it hears from other members.
    await region.advance(leaseMs + 3_000);
    expect(await outcomeOf(client.put('k', 'new'))).toBeUndefined();
    const value = outcomeOf(reader.get('k'));
    region.wake(firstLeader);

    expect(await value).toBe('new');
    reader.close();
  });
});

describe('a client whose machine was suspended', () => {
  it('does not repeat a write whose idempotency token has been evicted', async () => {
    expect(await outcomeOf(client.put('k', 'first'))).toBeUndefined();
    region.suspend('late');
    const pendingWrite = client.put('k', 'old').catch((error: Error) => error);
    // The request is delivered, but its response is not.
    await region.advance(100);
    expect(await outcomeOf(otherClient.get('k'))).toBe('old');
    region.cut('late');
    region.closeLinks('late');
    for (let i = 0; i < 3 * tokensMax; i += 1) await outcomeOf(otherClient.put('k', 'new'));
    region.healNetwork();
    region.wake('late');

    expect(await outcomeOf(pendingWrite)).toBeInstanceOf(OutcomeUnknown);
    expect(await outcomeOf(otherClient.get('k'))).toBe('new');
  });
});

describe('a leader whose group is dropped', () => {
  it('applies no write that becomes durable afterwards, because its items are gone by then', async () => {
    const replica = region.nodes.get(leader())!.replicas.get(group)!;
    const { commit } = replica.state;
    replica.calls.put({ token: 'a call', key: 'k', value: 'v' }, () => undefined);
    await replica.close();
    await region.advance(100);

    expect(replica.state.log.length).toBe(commit + 1);
    expect(replica.state.commit).toBe(commit);
  });

  it('rejects a write that was already on its way, such as that of a split', async () => {
    const replica = region.nodes.get(leader())!.replicas.get(group)!;
    const { log } = replica.state;
    await replica.close();
    const answer = await new Promise((resolve) =>
      replica.calls.put({ token: 'a call', key: 'k', value: 'v' }, resolve),
    );

    expect(answer).toMatchObject({ status: 'notLeader' });
    expect(replica.state.log).toBe(log);
  });
});
