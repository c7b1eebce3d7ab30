/** Background tasks that an endpoint starts in addition to serving requests. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

it('an endpoint does not retain the result of a finished background task', async () => {
  let resultRef: WeakRef<object> | undefined;
  const context = await withRegionFixture(async ({ first: endpoint, seconds }) => {
    endpoint.context.runInBackground(() => {
      const result = {};
      resultRef = new WeakRef(result);
      return Promise.resolve(result as never);
    });
    await seconds(0.1);
    return endpoint.context;
  });
  // A WeakRef keeps its target alive until the current turn of the event loop ends.
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  expect([resultRef!.deref(), context.host]).toEqual([undefined, expect.any(String)]);
});
