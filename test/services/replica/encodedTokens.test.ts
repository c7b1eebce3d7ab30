/**
 * Encoding idempotency tokens incrementally, page by page, yields the same bytes as encoding them
 * all at once.
 */
import { fc, it } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import {
  DeduplicationTable,
  writeTokens,
} from '../../../src/services/replica/deduplicationTable.ts';
import type { TokenSlot } from '../../../src/services/replica/deduplicationTable.ts';
import { EncodedTokens } from '../../../src/services/replica/encodedTokens.ts';
import { ByteWriter } from '../../../src/platform/bytes.ts';
import { Queue } from '../../../src/platform/queue.ts';
import { write } from '../../protocol/replication/replicas.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
/** Small enough that tokens are evicted, and large enough that a page holds several. */
const tokensMax = 200;
const steps = fc.array(
  fc.record({
    /** The number of unchosen entries that another leader replaces. */
    replaced: fc.nat({ max: 8 }),
    written: fc.nat({ max: 60 }),
    chosen: fc.nat({ max: 60 }),
    /** If set, a checkpoint is taken this many slots before the commit index. */
    checkpointLag: fc.option(fc.nat({ max: 30 })),
  }),
  { maxLength: 30 },
);

describe('the idempotency tokens in a checkpoint', () => {
  it.prop([steps], { seed, numRuns: 500 })(
    'are encoded exactly as a full encoding would be',
    (operations) => {
      const tokens = new DeduplicationTable([], tokensMax);
      let [log, commit, writeCount] = [CommandLog.empty, 0, 0];
      for (const { replaced, written, chosen, checkpointLag } of operations) {
        const keptLength = Math.max(commit, log.length - replaced);
        if (keptLength < log.length)
          log = log.replaceAfter(keptLength, [write(`r${(writeCount += 1)}`)]);
        tokens.trackLog(log, commit);
        for (let i = 0; i < written; i += 1) {
          log = log.append(write(`t${(writeCount += 1)}`));
          tokens.trackLog(log, commit);
        }
        commit = Math.min(log.length, commit + chosen);
        if (checkpointLag === null) continue;
        const last = Math.max(0, commit - checkpointLag);
        const fullEncoding = new ByteWriter();
        writeTokens(fullEncoding, tokens.through(last));
        expect(tokens.encodedThrough(last).equals(fullEncoding.take())).toBe(true);
      }
    },
  );

  it('are each visited once, and not again for every checkpoint', () => {
    const queue = new Queue<TokenSlot>();
    let visits = 0;
    const countVisit = (): boolean => (visits += 1) > 0;
    const written = new EncodedTokens({ queue, isLive: countVisit, pageSize: 100 });
    for (let slot = 1; slot <= 10_050; slot += 1) {
      queue.add({ token: `t${slot}`, slot });
      written.advance(slot);
    }
    expect(visits).toBe(10_000);
    written.encodeThrough(10_050);
    expect(visits).toBe(10_050);
  });
});
