/**
 * Forced recovery with a plan that is out of date. A plan names a surviving replica as its source,
 * and the commit index that this replica had reported.
 */
import { expect, it } from 'vitest';
import { recover } from '../../../src/services/control/recovery/recoverGroups.ts';
import { findGroupsToRecover } from '../../../src/services/control/recovery/pendingRecoveries.ts';
import { fetchNodeStatuses } from '../../../src/services/node/status/nodeStatus.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

it('refuses a recovery whose source is behind the planned commit index or cannot read the archive, and accepts a later attempt', () =>
  withRegionFixture(async ({ region, seconds }) => {
    await seconds(3);
    for (const id of ['n1', 'n2']) {
      region.machine(id).isKeptDown = true;
      region.powerOff(id);
    }
    await seconds(5);
    const proc = region.spawnProcess('control');
    const fetchPage = region.pages.fetcherOf(proc);
    const platform = { wire: region.network.wireOf(proc), clock: proc.clock, fetchPage };
    const statuses = await fetchNodeStatuses(region.config, undefined, fetchPage);
    const plan = findGroupsToRecover(region.config, statuses).plans[0]!;
    const { group, commit } = plan;
    expect(await recover(region.config, [{ ...plan, commit: commit + 1 }], platform)).toEqual([
      { group, why: 'n3 restarted after this recovery was planned: run it again' },
    ]);
    region.objects.isSilent = true;
    expect(await recover(region.config, [plan], platform)).toEqual([
      { group, why: 'n3 refused: the archive had no answer for 8 s: repair it and try again' },
    ]);
    region.objects.isSilent = false;
    expect(await recover(region.config, [plan], platform)).toEqual([{ group }]);
  }));
