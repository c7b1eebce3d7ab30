#!/usr/bin/env node
/** The `bisim` executable. It catches termination signals while the rest of the toolkit loads. */
import type * as commandLine from './ui/commands/runCommandLine.ts';
import { preferBundle } from './base/installation/bundle.ts';
import { onTerminationSignal } from './base/io/signals.ts';

const nodeMajorMin = 26;
if (Number.parseInt(process.versions.node, 10) < nodeMajorMin) {
  const advice = `next: Install Node ${nodeMajorMin} or newer.`;
  process.stderr.write(`bisim: Node ${process.versions.node} is too old\n${advice}\n`);
  process.exit(3);
}

const abortController = new AbortController();
const startup = {
  signal: abortController.signal,
  release: onTerminationSignal(() => abortController.abort()),
};
const entry = preferBundle(new URL('ui/commands/runCommandLine.js', import.meta.url));
const { runCommandLine } = (await import(entry.href)) as typeof commandLine;
await runCommandLine(process.argv.slice(2), startup);
startup.release();
