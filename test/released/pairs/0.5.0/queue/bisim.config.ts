import { defineConfig } from 'bisim';

export default defineConfig({
  rooms: [{ specs: 'specs', binding: 'specs/queueBinding.ts', code: ['lib'] }],
  sampleMutants: 6,
  gaps: { strict: '0.5', accept: {} },
});
