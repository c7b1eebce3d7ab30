import { expect, it } from 'vitest';
import { HashRing } from '../../../../src/services/admission/hashRing.ts';

it('gives every ID all servers as fallbacks, also one that lies beyond the last point', () => {
  const servers = ['n1', 'n2', 'n3'];
  const ring = new HashRing(servers);
  const ids = Array.from({ length: 3_000 }, (_, i) => `read ${i}`);
  expect(ids.filter((id) => ring.serversOf(id).length !== servers.length)).toEqual([]);
});
