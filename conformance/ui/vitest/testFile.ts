/** Returns the path of the current test file, against which a suite resolves relative paths. */
import { expect } from 'vitest';
import { UsageError } from '../../base/errors/usageError.ts';

export function testFile(): string {
  const { testPath } = expect.getState();
  if (testPath !== undefined) return testPath;
  throw new UsageError(
    'no-test-file',
    'cannot determine the current vitest test file',
    'Call it in a test file, or set `from`.',
  );
}
