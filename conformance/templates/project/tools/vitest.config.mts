import { bisimPlugin } from 'bisim/vitest';
import { defineConfig } from 'vitest/config';

// The plugin makes watch mode rerun the affected tests when a spec changes.
export default defineConfig({ plugins: [bisimPlugin()] });
