import { expect, it } from 'vitest';
import { withRegionFixture } from './calmRegion.ts';
import { faultInjectors } from './faults.ts';
import { lastingFaults } from './lastingFaults.ts';
import { SeededRandom } from './seededRandom.ts';

it('keeps a node down when a brief outage of it ends', () =>
  withRegionFixture(async ({ region, seconds }) => {
    const random = new SeededRandom(1);
    await seconds(1);
    const endBriefOutage = faultInjectors.away(region, random, 'n1');
    const lasting = lastingFaults.nodeDown(region, 'n1');
    endBriefOutage!();
    await seconds(2);
    expect(region.machine('n1').isRunning).toBe(false);
    lasting.end();
    await seconds(2);
    expect(region.machine('n1').isRunning).toBe(true);
  }));
