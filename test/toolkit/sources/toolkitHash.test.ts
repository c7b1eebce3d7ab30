import { expect, test } from 'vitest';
import { hashToolkitSources } from '../../../conformance/sources/toolkitHash.ts';

test('throws for a missing toolkit directory instead of hashing it as empty', () => {
  expect(() => hashToolkitSources('tlc', 'behaviour')).toThrow(
    'the toolkit has no directory behaviour',
  );
  expect(hashToolkitSources('tlc')).not.toBe(hashToolkitSources('tlc', 'graph'));
});
