import { conformanceSuite } from 'bisim/vitest';
import { rota } from './rotaBinding.ts';

conformanceSuite(rota, { steps: 400, timeoutMs: 600_000 });
