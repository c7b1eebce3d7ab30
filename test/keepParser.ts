/**
 * Runs before each test file. The tests in these folders parse many hundreds of specs, so those that share
 * a process also share a resident parser, which ends with that process.
 */
import { expect } from 'vitest';

if (/[\\/]test[\\/](toolkit|repository|released)[\\/]/.test(expect.getState().testPath ?? '')) {
  const { keepParser } = await import('../conformance/tla/tlc/resident/residentParser.ts');
  keepParser();
}
