/** Runs before each test file, so that a property test without a seed of its own repeats in CI. */
import * as fc from 'fast-check';
import { isLong } from './tier.ts';

const seed = process.env['BISIM_SEED'] ?? (isLong ? undefined : '1');
if (seed !== undefined) fc.configureGlobal({ seed: Number(seed) });
