import { defineConfig } from 'bisim';

export default defineConfig({
  gaps: { strict: '0.5', accept: { 'excused-result': 'the client retries after a conflict' } },
});
