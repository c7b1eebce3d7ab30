/** Every combination of an activity, a loss, a state of the archive and a group size: see cells.ts. */
import { describe, expect, it } from 'vitest';
import { cells } from '../../simulation/cells.ts';
import { cutBoth } from '../../simulation/recoveryFaults.ts';
import { reproductionCommand } from '../../simulation/shrink.ts';
import { runSimulation } from '../../simulation/simulation.ts';
import { variantNamed } from '../../simulation/variants.ts';
import { deferredIf, isLong, scaled } from '../../tier.ts';

const firstSeed = Number(process.env['BISIM_SEED'] ?? 1);
const runsPerCell = isLong ? scaled(100) : 1;
/** A run counts only if its activity and its loss happened, so a cell may need further seeds. */
const seedsMax = 2 * runsPerCell + 3;
const timeoutMs = 60_000 * seedsMax;

/** The full run pairs each activity, loss and state of the archive with each other, at alternating group sizes. */
function isSampled(index: number): boolean {
  const size = index % 2;
  const archive = Math.floor(index / 2) % 3;
  const loss = Math.floor(index / 6) % 3;
  const activity = Math.floor(index / 18);
  return (
    archive === (activity + loss + firstSeed) % 3 && size === (activity + loss + firstSeed) % 2
  );
}

const selectedCells = Object.keys(cells).filter((_, index) => isLong || isSampled(index));

for (const [index, cell] of selectedCells.entries()) {
  it(
    `the cell ${cell} loses nothing and makes progress`,
    { ...deferredIf(index > 0), timeout: timeoutMs },
    async () => {
      let counted = 0;
      for (let i = 0; i < seedsMax && counted < runsPerCell; i += 1) {
        const options = { seed: firstSeed + i, ...variantNamed(cell) };
        const { failure, crossed } = await runSimulation(options);
        expect(failure, reproductionCommand(options)).toBeUndefined();
        if (crossed === true) counted += 1;
      }
      expect(counted, 'runs in which the activity and the loss happened').toBe(runsPerCell);
    },
  );
}

describe('a run without its losses', () => {
  const options = { seed: 1, ...variantNamed('change-process-hung-3'), only: [], overtimeUs: 0 };

  it('does not count for its cell', async () => {
    expect(await runSimulation(options)).toMatchObject({ failure: undefined, crossed: false });
  });

  it(
    'fails if a group stops serving for a reason other than the outage',
    { tags: 'full' },
    async () => {
      const { failure } = await runSimulation({
        ...options,
        prepare: (region) =>
          void region.events.schedule(1_000_000, () => {
            for (const host of region.hosts) cutBoth(region, host, region.hosts);
          }),
      });
      expect(failure).toContain('a group does not serve');
    },
  );
});
