import { defineConfig } from 'bisim';

export default defineConfig({
  rooms: [{ specs: 'specs', binding: 'test/quota.binding.ts', code: ['src/quota'] }],
  gaps: { strict: '0.5' },
});
