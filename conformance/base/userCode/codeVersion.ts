/**
 * Identifies the code of a binding, for the verdicts of its mutants and for `verify --changed`.
 *
 * Invariant: if `isCurrent` holds after a run, then every thread of that run has loaded the very bytes
 * that `hash` covers. An edit that was undone meanwhile restores the hash, but not the stamp.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../errors/attempt.ts';
import { hashFiles, hashParts, stampFiles } from '../cache/contentHash.ts';
import { hashToolkitSources } from '../installation/toolkitHash.ts';
import { foldersAbove } from '../io/projectFiles.ts';
import { codeClosure, isKeptByNode, isProjectFile, type CodeClosure } from './codeClosure.ts';
import { listPackages } from './installedPackages.ts';
import { preloadedFiles } from './resolveImport.ts';
import { buildInputs } from './sourceMap.ts';

export interface CodeVersion {
  /**
   * Covers the content of the files and packages, how they are compiled, the environment variables that
   * the files name, those of the time zone and the locale, the toolkit and Node.
   */
  readonly hash: string;
  readonly stamp: string;
}

/** By the stamp of a package's files. A project's bindings share most of their packages. */
const packageHashes = new Map<string, string>();

export function codeVersion(root: string, closure: CodeClosure): CodeVersion {
  const files = versionedFiles(closure);
  const stamps = [stampFiles(files)];
  const hashes = [hashFiles(root, files), closure.settingsHash ?? '', ...namedVariables(files)];
  for (const [folder, paths] of listPackages(closure.packageFolders ?? [])) {
    const stamp = stampFiles(paths);
    const hash = packageHashes.get(stamp) ?? hashFiles(folder, paths);
    packageHashes.set(stamp, hash);
    stamps.push(stamp);
    hashes.push(hash);
  }
  const hash = hashParts([...hashes, hashToolkitSources(), process.version]);
  return { hash, stamp: hashParts(stamps) };
}

/** A switch in a binding may weaken its check without changing a branch of the code under test. */
function namedVariables(files: readonly string[]): string[] {
  const words = files
    .map((path) => readFileSync(path))
    .filter((bytes) => bytes.includes('env'))
    .flatMap((bytes) => bytes.toString('latin1').match(/\b[A-Za-z]\w+/g) ?? []);
  return [...new Set(['TZ', 'LANG', 'LC_ALL', ...words])]
    .filter((name) => Object.hasOwn(process.env, name))
    .map((name) => `${name}=${process.env[name]}`);
}

/** The files of the project that a version covers. */
export function versionedFiles({ files, buildFiles = [] }: CodeClosure): string[] {
  const inputs = files.filter(isKeptByNode).filter(isProjectFile).flatMap(buildInputs);
  // Their `imports` and `exports` decide which of the files a name means.
  const manifests = foldersAbove(files).map((folder) => join(folder, 'package.json'));
  const preloads = preloadedFiles(process.cwd()).filter(isProjectFile);
  const preloaded = preloads.flatMap((path) => codeClosure(path).files);
  return [
    ...files,
    ...preloaded,
    ...inputs,
    ...buildFiles,
    ...manifests.filter((path) => existsSync(path)),
  ];
}

/** Whether the version covers all the code, and no file has been written or removed since it was taken. */
export function isCurrent(root: string, closure: CodeClosure, version: CodeVersion): boolean {
  if (closure.mayLoadOthers === true) return false;
  const current = attempt(() => codeVersion(root, closure));
  return current?.hash === version.hash && current.stamp === version.stamp;
}
