import { defineConfig } from 'bisim';

export default defineConfig({
  rooms: [{ specs: 'specs', binding: 'test/orderBinding.ts', code: ['src'] }],
  gaps: { strict: '0.4' },
});
