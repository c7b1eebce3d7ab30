/** What an error tells of each node that an operation was tried at. */
import { expect, it } from 'vitest';
import { Attempts } from '../../../src/services/requests/attempts.ts';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import { realClock } from '../../../src/world/clock.ts';
import { realWire } from '../../../src/world/wire.ts';

it('names the number of groups where a node has another one, and no region without a name', () => {
  const address = { host: '127.0.0.1', port: 1 };
  const of = { address, region: 'shop', wire: realWire, clock: realClock };
  const link = new NodeLink({ ...of, id: 'n1' });
  const attempts = new Attempts([link], 1);
  attempts.note(link, { id: 1, status: 'refused', value: '8', leader: '' });
  expect(attempts.text).toBe(
    'n1 at 127.0.0.1:1: has 8 groups, but the client is configured for a different number',
  );
  expect(attempts.otherRegion).toBeUndefined();
});
