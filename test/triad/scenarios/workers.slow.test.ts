/**
 * An endpoint logs the failure of a background worker under the worker's name. The fixture rejects
 * with the first error that an endpoint logs, which is how these tests see the message.
 */
import { expect, it, vi } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

it('logs the name of a background worker that rejects', async () => {
  const run = withRegionFixture(async (fixture) => {
    const { sweep } = fixture.first.context.transactions;
    vi.spyOn(sweep, 'pass').mockRejectedValueOnce(new Error('injected'));
    await fixture.seconds(10);
  });
  await expect(run).rejects.toThrow('(transaction-recovery): Error: injected');
});

it('logs the name of a background worker that reports its own failure', async () => {
  const run = withRegionFixture(async (fixture) => {
    vi.spyOn(fixture.first.context.contributors, 'rankings').mockImplementationOnce(() => {
      throw new Error('injected');
    });
    await fixture.seconds(10);
  });
  await expect(run).rejects.toThrow('(contributor-insights): Error: injected');
});
