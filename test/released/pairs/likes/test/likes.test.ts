import { conformanceSuite } from 'bisim/vitest';
import { races } from './races';

conformanceSuite(races, { steps: 600, traces: ['failures'], timeoutMs: 600_000 });
