/**
 * Runs before each test file. Regions of real processes have leases of one second and replace a node
 * after two, so their tests fail if the model checkers of other test files take the CPU for that
 * long. They therefore get a higher priority, which the processes that they start inherit.
 */
import { getPriority, setPriority } from 'node:os';
import { afterAll, beforeAll, expect } from 'vitest';

const realTimeTests = /[\\/]test[\\/](triad[\\/]process|released)[\\/]/;
/** Five steps give a thread three times the usual share of a busy core. */
const steps = 5;

if (realTimeTests.test(expect.getState().testPath ?? '')) {
  const usual = getPriority();
  beforeAll(() => {
    try {
      setPriority(usual - steps);
    } catch {
      // Only a privileged user may do this. Others run the tests at the usual priority.
    }
  });
  afterAll(() => setPriority(usual));
}
