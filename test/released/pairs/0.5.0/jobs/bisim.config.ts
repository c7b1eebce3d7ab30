import { defineConfig } from 'bisim';

export default defineConfig({
  rooms: [{ specs: 'specs', binding: 'specs/jobBinding.ts', code: ['src'] }],
  gaps: { strict: '0.5', accept: {} },
});
