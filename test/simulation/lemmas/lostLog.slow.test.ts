import { expect, it } from 'vitest';
import { runSimulation } from '../simulation.ts';
import { variantNamed } from '../variants.ts';

it(
  'lets a member that lost its log copy dropped slots of its own epoch',
  { tags: 'full', timeout: 120_000 },
  async () => {
    const { failure } = await runSimulation({ seed: 1_000_083, ...variantNamed('races') });
    expect(failure).toBeUndefined();
  },
);
