// Builds the bundles and lists the package's files, unless nothing that they are made of has changed.
// Rolldown's own command would list several hundred chunks in every `npm ci`.
import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const pathOf = (name) => join(import.meta.dirname, '..', name);
const modifiedMs = (name) => statSync(pathOf(name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
const namesIn = (folder) => readdirSync(pathOf(folder)).map((name) => `${folder}/${name}`);

/** Written last, so that an interrupted run is repeated. */
const stamp = 'dist/.bundled';
const projects = [
  'dist/conformance',
  'dist/src',
  ...namesIn('dist/src').filter((name) => !name.includes('.')),
];
const inputs = [
  ...projects.map((project) => `${project}/.tsbuildinfo`),
  ...namesIn('scripts'),
  'package.json',
  'package-lock.json',
];
const isFresh =
  ['dist/bundle', 'dist/bundle-triad'].every((folder) => existsSync(pathOf(folder))) &&
  inputs.every((name) => modifiedMs(name) < modifiedMs(stamp));

if (!isFresh) {
  rmSync(pathOf(stamp), { force: true });
  const { build } = await import('rolldown');
  const { default: bundles } = await import('./rolldown.config.js');
  for (const options of bundles) await build(options);
  await import('./packageFiles.js');
  writeFileSync(pathOf(stamp), '');
}
