import { conformanceSuite } from 'bisim/vitest';

conformanceSuite('./races.ts', { steps: 300, timeoutMs: 600_000 });
