/**
 * Encoding idempotency tokens incrementally, page by page, yields the same bytes as encoding them
 * all at once.
 */
import { fc, it } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import { Tokens, writeTokens } from '../../../src/services/replica/tokens.ts';
import type { TokenSlot } from '../../../src/services/replica/tokens.ts';
import { WrittenTokens } from '../../../src/services/replica/writtenTokens.ts';
import { ByteWriter } from '../../../src/world/bytes.ts';
import { Queue } from '../../../src/world/queue.ts';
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
    before: fc.option(fc.nat({ max: 30 })),
  }),
  { maxLength: 30 },
);

describe('the idempotency tokens in a checkpoint', () => {
  it.prop([steps], { seed, numRuns: 500 })('are encoded exactly as a full encoding would be', (all) => {
    const tokens = new Tokens([], tokensMax);
    let [log, commit, made] = [CommandLog.empty, 0, 0];
    for (const { replaced, written, chosen, before } of all) {
      const kept = Math.max(commit, log.length - replaced);
      if (kept < log.length) log = log.replaceAfter(kept, [write(`r${(made += 1)}`)]);
      tokens.follow(log, commit);
      for (let i = 0; i < written; i += 1) {
        log = log.append(write(`t${(made += 1)}`));
        tokens.follow(log, commit);
      }
      commit = Math.min(log.length, commit + chosen);
      if (before === null) continue;
      const last = Math.max(0, commit - before);
      const anew = new ByteWriter();
      writeTokens(anew, tokens.through(last));
      expect(tokens.writtenThrough(last).equals(anew.take())).toBe(true);
    }
  });

  it('are each visited once, and not again for every checkpoint', () => {
    const noted = new Queue<TokenSlot>();
    let looks = 0;
    const counts = (): boolean => (looks += 1) > 0;
    const written = new WrittenTokens({ noted, counts, pageSize: 100 });
    for (let slot = 1; slot <= 10_050; slot += 1) {
      noted.add({ token: `t${slot}`, slot });
      written.advance(slot);
    }
    expect(looks).toBe(10_000);
    written.through(10_050);
    expect(looks).toBe(10_050);
  });
});
