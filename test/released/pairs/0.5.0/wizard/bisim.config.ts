import { defineConfig } from 'bisim';

export default defineConfig({
  rooms: [{ specs: 'specs', binding: 'test/wizardBinding.ts', code: ['src'] }],
  sampleMutants: true,
  gaps: { strict: '0.5' },
});
