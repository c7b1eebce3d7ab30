/**
 * The build bundles some entry points into dist/bundle so that they start faster. An outdated bundle
 * would run old code and cache its results under the new code's hash.
 */
import { copyFileSync, readdirSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import type * as bundle from '../../../conformance/base/installation/bundle.ts';
import { ToyProject } from '../toyProject.ts';

it('uses a bundle only if it exists and nothing was compiled after it', async () => {
  const module = 'dist/conformance/base/installation/bundle.js';
  const project = new ToyProject({ [module]: '' });
  onTestFinished(() => project.remove());
  const url = (path: string): URL => pathToFileURL(join(project.root, path));
  copyFileSync(join(import.meta.dirname, '../../..', module), url(module));
  const { preferBundle } = (await import(url(module).href)) as typeof bundle;
  const worker = url('dist/conformance/suites/verify/worker.js');
  const bundled = url('dist/bundle/suites-verify-worker.js');

  expect(preferBundle(worker)).toEqual(worker);
  project.write({ 'dist/bundle/suites-verify-worker.js': '' });
  expect(preferBundle(worker)).toEqual(bundled);
  project.write({ 'dist/conformance/.compiled': '' });
  utimesSync(bundled, 2, 2);
  expect(preferBundle(worker)).toEqual(worker);
  utimesSync(url('dist/conformance/.compiled'), 1, 1);
  expect(preferBundle(worker)).toEqual(bundled);
});

it('starts a check without Zod, the history checker or the tasks of verify', () => {
  const folder = join(import.meta.dirname, '../../../dist/bundle');
  const loaded = new Set(readdirSync(folder).filter((name) => name.startsWith('check-')));
  for (const name of loaded)
    for (const [, imported] of readFileSync(join(folder, name), 'utf8').matchAll(
      /^import .* from "\.\/(.*)";$/gm,
    ))
      loaded.add(imported!);
  const chunks = [...loaded].map((name) => name.split('-')[0]!);

  expect(chunks).toContain('engine');
  expect(chunks.filter((name) => ['zod', 'easy', 'search', 'tasks'].includes(name))).toEqual([]);
});
