/** Bundles each `conformance/…/NAME.browser.ts(x)` into `dist/browser/NAME.js`, which pages inline. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { filesUnder } from './records.js';

const output = 'dist/browser';
const entrySuffix = '.browser.js';

async function bundle(entry, name, file) {
  const { build } = await import('rolldown');
  const { licenceText } = await import('../rolldown.config.js');
  const result = await build({
    input: resolve(entry),
    platform: 'browser',
    write: false,
    onLog: (level, log, report) => report(log.code === 'UNRESOLVED_IMPORT' ? 'error' : level, log),
    output: { format: 'iife', name: `bisim_${name}`, minify: true, comments: false },
  });
  const [{ code, moduleIds }] = result.output;
  // Generated pages are shared without the package, so each script includes its own licences.
  const licences = licenceText(moduleIds).replaceAll('*/', '* /');
  mkdirSync(output, { recursive: true });
  const temporary = `${file}.${process.pid}`;
  writeFileSync(temporary, licences === '' ? code : `/*! ${licences}*/\n${code}`);
  renameSync(temporary, file);
}

export async function bundleBrowser() {
  const obsolete = new Set(filesUnder(output));
  for (const entry of filesUnder('dist/conformance')) {
    if (!entry.endsWith(entrySuffix)) continue;
    const name = basename(entry, entrySuffix);
    const file = `${output}/${name}.js`;
    await bundle(entry, name, file);
    obsolete.delete(file);
  }
  for (const file of obsolete) rmSync(file);
}
