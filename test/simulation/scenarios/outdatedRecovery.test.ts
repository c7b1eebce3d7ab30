import { expect, it } from 'vitest';
import { recover } from '../../../src/services/control/recover.ts';
import { toRecover } from '../../../src/services/control/toRecover.ts';
import { nodeStatuses } from '../../../src/services/node/status/nodeStatus.ts';
import { inCalmRegion } from '../calmRegion.ts';

it('stops a recovery whose source has forgotten the planned commit, and succeeds with a new plan', () =>
  inCalmRegion(async ({ region, seconds }) => {
    await seconds(3);
    for (const id of ['n1', 'n2']) {
      region.machine(id).isAway = true;
      region.powerOff(id);
    }
    await seconds(5);
    const life = region.lifeOn('control');
    const fetchPage = region.pages.fetcherOf(life);
    const world = { wire: region.network.wireOf(life), clock: life.clock, fetchPage };
    const seen = await nodeStatuses(region.config, undefined, fetchPage);
    const plan = toRecover(region.config, seen).plans[0]!;
    const { group, commit } = plan;
    expect(await recover(region.config, [{ ...plan, commit: commit + 1 }], world)).toEqual([
      { group, why: 'n3 restarted after this recovery was planned: run it again' },
    ]);
    expect(await recover(region.config, [plan], world)).toEqual([{ group }]);
  }));
