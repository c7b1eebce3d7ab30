import { conformanceSuite } from 'bisim/vitest';

conformanceSuite('./rotaBinding.ts', { steps: 400, timeoutMs: 600_000 });
