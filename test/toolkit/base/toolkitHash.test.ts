import { expect, test } from 'vitest';
import { hashToolkitSources } from '../../../conformance/base/installation/toolkitHash.ts';

test('throws for a missing toolkit directory instead of hashing it as empty', () => {
  expect(() => hashToolkitSources('tla/tlc', 'behaviour')).toThrow(
    'the toolkit has no directory behaviour',
  );
  expect(hashToolkitSources('tla/tlc')).not.toBe(hashToolkitSources('tla/tlc', 'tla/graph'));
});
