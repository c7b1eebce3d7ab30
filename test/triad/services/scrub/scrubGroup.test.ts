/**
 * Tests of how a scrub, which compares the checksums of a group's replicas, treats replicas that it
 * could not read. A copy is `alike` if it equals the other live replicas but was not compared with
 * the archive, and the verdict is then `partial`.
 */
import { expect, it } from 'vitest';
import type { ChecksumResult } from '../../../../src/services/replica/checksumMarker.ts';
import type { NodeLink } from '../../../../src/services/requests/nodeLink.ts';
import type { Request } from '../../../../src/services/requests/requestCodec.ts';
import { GroupScrubber } from '../../../../src/services/scrub/scrubGroup.ts';
import { realClock } from '../../../../src/platform/clock.ts';

const ids = ['n1', 'n2', 'n3'];
const members = ids.map((id) => `${id}-1`);

/** A fake link to a node that returns `checksumResult` as the checksum of its replica. */
function fakeLink(id: string, checksumResult: ChecksumResult): NodeLink {
  const position = { replica: `${id}-1`, serving: id === 'n1', epoch: 1, commit: 5 };
  const ask = ({ op }: Omit<Request, 'id'>) => {
    const value =
      op.kind === 'position' ? { ...position, storage: members, members } : checksumResult;
    return Promise.resolve({ id: 1, status: 'ok', value: JSON.stringify(value), leader: '' });
  };
  return { id, ask } as unknown as NodeLink;
}

it('a scrub reports no replica as different if a node could not read its copy', async () => {
  const successfulRead = { kind: 'read', slot: 5, sum: 'a', items: 1, bytes: 1 } as const;
  const why = 'too many open files';
  const result = await new GroupScrubber({
    group: 1,
    clock: realClock,
    signal: new AbortController().signal,
    archive: undefined,
    links: [
      fakeLink('n1', successfulRead),
      fakeLink('n2', { kind: 'unreadable', why }),
      fakeLink('n3', successfulRead),
    ],
    rebuildAt: () => Promise.reject(new Error('there is no archive')),
  }).run();
  expect(result.verdict).toBe('partial');
  expect(result.copies.map(({ state }) => state)).toEqual(['alike', 'unread', 'alike']);
  expect(result.copies[1]?.why).toBe(why);
});
