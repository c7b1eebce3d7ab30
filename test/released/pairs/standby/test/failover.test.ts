import { conformanceSuite } from 'bisim/vitest';
import { failover } from './failoverBinding.ts';

conformanceSuite(failover, { steps: 300, timeoutMs: 600_000 });
