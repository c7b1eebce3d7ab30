#!/usr/bin/env node
/** The `bisim` executable. */
import type * as commandLine from './commands/runCommandLine.ts';
import { preferBundle } from './sources/bundle.ts';
import { onTerminationSignal } from './sources/signals.ts';

const loading = new AbortController();
const startup = { signal: loading.signal, release: onTerminationSignal(() => loading.abort()) };
const entry = preferBundle(new URL('commands/runCommandLine.js', import.meta.url));
const { runCommandLine } = (await import(entry.href)) as typeof commandLine;
await runCommandLine(process.argv.slice(2), startup);
startup.release();
