import { conformanceSuite } from 'bisim/vitest';

conformanceSuite('./races.ts', { steps: 600, traces: ['failures'], timeoutMs: 600_000 });
