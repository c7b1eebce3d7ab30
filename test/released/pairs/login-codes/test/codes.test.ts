import { conformanceSuite } from 'bisim/vitest';
import { loginCode } from './codeBinding.ts';

conformanceSuite(loginCode, { steps: 600, timeoutMs: 600_000 });
