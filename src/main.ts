#!/usr/bin/env node
/** The `triad` executable. */
import { importBundle } from './main/bundle.ts';

// Whatever a command writes is private. LevelDB has no other setting for the mode of its files.
process.umask(0o077);

const { runCommandLine } = await importBundle(
  'cli/commandLine.js',
  () => import('./main/commandLine.ts'),
);
await runCommandLine(process.argv.slice(2));
