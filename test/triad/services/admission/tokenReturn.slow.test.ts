/** Replays every transition of MCTokenReturn on the code that takes tokens back. */
import { describe } from 'vitest';
import { conformanceSuite } from '../../../../conformance/vitest.ts';
import { hasJava } from '../../../toolkit/tlcPresent.ts';
import { tokenReturn } from './tokenReturnBinding.ts';

describe.skipIf(!hasJava)('returned tokens', () => {
  const accept = { 'unmeasured-code': 'verify measures the protocol with its listed bindings' };
  conformanceSuite(tokenReturn, { mode: 'edges', gaps: { strict: true, accept } });
});
