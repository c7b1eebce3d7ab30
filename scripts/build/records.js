/**
 * Each step of the build keeps a record of what it read and wrote, and is skipped while both are
 * unchanged. The record is absent while the step runs, so an interrupted step is repeated.
 */
import { createHash } from 'node:crypto';
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { lockFolder } from './lock.js';

/** @typedef {Record<string, { size: number, mtimeMs: number, ctimeMs?: number }>} Snapshot */

export const recordsFolder = 'dist/.build';

/** @param {unknown} value */
export const digest = (value) => createHash('sha256').update(JSON.stringify(value)).digest('hex');

/**
 * @param {string} folder
 * @param {(folder: string) => boolean} skips
 * @returns {string[]}
 */
export function filesUnder(folder, skips = () => false) {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (!entry.isDirectory()) return path;
    return skips(path) ? [] : filesUnder(path, skips);
  });
}

/**
 * Only ctime reveals an edit that keeps the size and mtime. It does not suit outputs, because npm
 * changes their modes.
 * @param {string[]} paths
 * @returns {Snapshot}
 */
export function snapshot(paths, { withCtime = false } = {}) {
  const files = {};
  for (const path of paths) {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) continue;
    const { size, mtimeMs, ctimeMs } = stats;
    files[path] = { size, mtimeMs, ...(withCtime && { ctimeMs }) };
  }
  return files;
}

/** @param {string} path */
export const readIfPresent = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined);

/** What every step depends on. This reads contents, because npm rewrites files that did not change. */
export function toolchainDigest() {
  const files = ['package.json', 'package-lock.json', 'tsconfig.json', ...filesUnder('scripts')];
  const { packages = {} } = JSON.parse(readIfPresent('node_modules/.package-lock.json') ?? '{}');
  const installed = Object.entries(packages).map(([path, { version }]) => `${path}@${version}`);
  return digest([files.map(readIfPresent), installed]);
}

const recordPath = (step) => `${recordsFolder}/${step.replaceAll('/', '-')}.json`;

/** @param {string} step */
export const readRecord = (step) => JSON.parse(readIfPresent(recordPath(step)) ?? '{}');

/** @param {string} step */
export const removeRecord = (step) => rmSync(recordPath(step), { force: true });

/**
 * @param {string} step
 * @param {object} record
 */
export function writeRecord(step, record) {
  const path = recordPath(step);
  writeFileSync(`${path}.new`, JSON.stringify(record));
  renameSync(`${path}.new`, path);
}

/** @param {{ name: string, inputs: unknown, outputs: () => string[], run: () => Promise<unknown> }} step */
export async function runUnlessFresh({ name, inputs, outputs, run }) {
  const state = () => digest([inputs, snapshot(outputs())]);
  if (readRecord(name).state === state()) return;
  removeRecord(name);
  await run();
  writeRecord(name, { state: state() });
}

export const lockBuild = () => lockFolder(recordsFolder, 'build');
