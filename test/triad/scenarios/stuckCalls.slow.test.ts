/**
 * Blocked operations do not use up the concurrency limit of a client's other operations. Each test
 * blocks 130 calls of a kind, which is more than the initial limit of 128.
 */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

it('serves an eventually consistent read while writes and strong reads wait for a majority', () =>
  withRegionFixture(async ({ region, seconds }) => {
    const { client } = region.clientOn('client', 30_000);
    await client.put('key', 'value');
    await seconds(1);
    for (const host of ['n2', 'n3']) region.kill(host);
    await seconds(5);
    for (let count = 0; count < 130; count += 1) {
      client.put('key', 'later').catch(() => undefined);
      client.get('key').catch(() => undefined);
    }
    expect(await client.eventualGet('key', { timeoutMs: 2_000 })).toBe('value');
  }));

it('serves a strong read while writes wait for disk space', () =>
  withRegionFixture(async ({ region, seconds }) => {
    const { client } = region.clientOn('client', 30_000);
    await client.put('key', 'value');
    for (const { id, state } of region.machines.values()) state.isFull = id !== region.leader;
    for (let count = 0; count < 130; count += 1) client.put('other', '').catch(() => undefined);
    await seconds(1);
    expect(await client.get('key', { timeoutMs: 4_000 })).toBe('value');
  }));
