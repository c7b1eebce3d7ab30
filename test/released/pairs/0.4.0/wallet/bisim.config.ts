import { defineConfig } from 'bisim';

export default defineConfig({
  gaps: { strict: '0.4', accept: { 'unscheduled-waiters': 'the waiting calls are identical' } },
});
