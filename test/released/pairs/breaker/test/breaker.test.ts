import { conformanceSuite } from 'bisim/vitest';
import { describe, expect, it } from 'vitest';
import { closed, fail } from '../src/breaker.ts';

it('stays closed after one failure', () => {
  expect(fail(closed)?.open).toBe(false);
});

describe('conformance', () => {
  conformanceSuite('./breakerBinding.ts', { traces: ['failures'], timeoutMs: 600_000 });
});
