/** Lasting gray failures, and the patterns of one-way cuts among three members: see grayRuns.ts. */
import { expect, it } from 'vitest';
import { cutCells, grayCells } from '../../simulation/grayRuns.ts';
import { reproductionCommand } from '../../simulation/shrink.ts';
import { runSimulation } from '../../simulation/simulation.ts';
import { variantNamed } from '../../simulation/variants.ts';
import { deferredIf, isLong } from '../../tier.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);

/** A prime stride meets different values of every dimension. */
const sample = (cells: object, stride: number): readonly string[] =>
  Object.keys(cells).filter((_, index) => isLong || (index + seed) % stride === 0);

for (const [index, cell] of [
  ...sample(grayCells, 13).entries(),
  ...sample(cutCells, 19).entries(),
]) {
  it(
    `the cell ${cell} serves, bounds its logs and heals as far as its nodes allow`,
    deferredIf(index > 0),
    async () => {
      const options = { seed, ...variantNamed(cell) };
      const { failure } = await runSimulation(options);
      expect(failure, reproductionCommand(options)).toBeUndefined();
    },
  );
}

it('counts the healing that it excuses without a control plane', async () => {
  const { failure, excused } = await runSimulation({
    seed,
    ...variantNamed('cuts-000001-unmanaged-1'),
  });
  expect(failure).toBeUndefined();
  expect(excused).toMatchObject({
    'checks of healing where the control plane is cut off from the leader': 1,
  });
});
