/**
 * A member that is partitioned during heavy writing misses more than fits in one message or log
 * record. It must still catch up, even if it was the leader. The test writes 24 MB, or with
 * BISIM_LONG=1 as much as half a minute of full load.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { makeCuts } from './cuts.ts';
import type { Cuts } from './cuts.ts';
import { Filling } from './filling.ts';
import { membersAre, on } from './members.ts';
import { processRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';

const missedBytes = (process.env['BISIM_LONG'] === '1' ? 240 : 24) << 20;
const limitMs = 600_000;
const nodes = ['n1', 'n2', 'n3'];
/** A member that has caught up may still lag by this many slots, which are in flight under load. */
const lagMax = 50;
/** A lower bound on the number of puts that the partitioned member misses. */
const missedMin = 300;

const folder = mkdtempSync(join(tmpdir(), 'triad-lagging-'));
let cuts: Cuts;
let region: ProcessRegion;
beforeAll(async () => {
  cuts = await makeCuts(folder);
  region = await processRegion({ groups: 1, configOf: (role, each) => cuts.configOf(role, each) });
});
afterAll(async () => {
  await region.close();
  await cuts.close();
  rmSync(folder, { recursive: true, force: true });
});

describe('a member that is far behind', () => {
  it.each(['follows', 'leads'])(
    'catches up after being partitioned while it %s',
    { timeout: limitMs },
    async (what) => {
      const workload = startWorkload({ client: region.client, name: what, clients: 2, restMs: 0 });
      const filling = new Filling(region.client);
      const leader = await region.leaderOf(1);
      const cut = what === 'leads' ? leader : nodes.find((node) => node !== leader)!;
      for (const other of ['n1', 'n2', 'n3', 'l1'].filter((node) => node !== cut)) {
        cuts.cut(cut, other);
        cuts.cut(other, cut);
      }
      await filling.write(missedBytes);
      // Poll, because the status may predate the last writes.
      await membersAre(region, (members) => (on(members, cut)?.lag ?? 0) > missedMin);
      cuts.healAll();
      await membersAre(region, (members) => {
        const back = on(members, cut);
        return back !== undefined && back.phase !== 'down' && back.lag < lagMax;
      });
      await filling.check();
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
    },
  );
});
