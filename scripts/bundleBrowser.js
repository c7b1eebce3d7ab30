/**
 * Bundles each `conformance/…/NAME.browser.ts(x)` into `dist/browser/NAME.js`, which pages inline.
 * This runs after every build, and does nothing unless the toolkit was recompiled.
 */
import { mkdirSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const root = join(import.meta.dirname, '..');
const compiled = join(root, 'dist/conformance');
const output = join(root, 'dist/browser');
const entrySuffix = /\.browser\.tsx?$/;

const modifiedMs = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

async function bundle(entry, name, file) {
  const { build } = await import('rolldown');
  const { licenceText } = await import('./rolldown.config.js');
  const result = await build({
    input: join(compiled, entry.replace(/tsx?$/, 'js')),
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

for (const entry of readdirSync(join(root, 'conformance'), { recursive: true })) {
  if (!entrySuffix.test(entry)) continue;
  const name = basename(entry).replace(entrySuffix, '');
  const file = join(output, `${name}.js`);
  if (modifiedMs(file) < modifiedMs(join(compiled, '.tsbuildinfo')))
    await bundle(entry, name, file);
}
