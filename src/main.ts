#!/usr/bin/env node
/** The `triad` executable. */
import { importBundle } from './main/bundle.ts';

const { runCommandLine } = await importBundle(
  'cli/commandLine.js',
  () => import('./main/commandLine.ts'),
);
await runCommandLine(process.argv.slice(2));
