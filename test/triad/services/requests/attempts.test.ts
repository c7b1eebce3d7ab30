/** Tests of how an error describes the attempts that were made at each node. */
import { expect, it } from 'vitest';
import { Attempts } from '../../../../src/services/requests/attempts.ts';
import { NodeLink } from '../../../../src/services/requests/nodeLink.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { realWire } from '../../../../src/platform/wire.ts';

it("the error reports a node's different group count, and does not report it as another region", () => {
  const address = { host: '127.0.0.1', port: 1 };
  const linkOptions = { address, region: 'shop', wire: realWire, clock: realClock };
  const link = new NodeLink({ ...linkOptions, id: 'n1' });
  const attempts = new Attempts([link], 1);
  attempts.record(link, { id: 1, status: 'refused', value: '8', leader: '' });
  expect(attempts.summary).toBe(
    'n1 at 127.0.0.1:1: has 8 groups, but the client is configured for a different number',
  );
  expect(attempts.otherRegion).toBeUndefined();
});
