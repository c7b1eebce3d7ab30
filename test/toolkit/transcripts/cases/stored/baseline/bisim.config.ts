export default {
  rooms: [{ specs: 'specs', binding: 'binding.ts', code: ['src'] }],
  sampleMutants: 4,
  gaps: { strict: '0.5' },
};
