/**
 * Reads the project into which `bisim init` writes, its host. Nothing of the host is run, so a
 * configuration in JavaScript is only searched as text.
 */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../base/errors/attempt.ts';
import { isFile } from '../../../base/io/isFile.ts';
import { readText } from '../../../base/io/utf8.ts';

export type StringMap = Readonly<Record<string, string>>;

export interface Manifest {
  readonly [key: string]: unknown;
  readonly type?: string;
  readonly main?: string;
  readonly packageManager?: string;
  readonly scripts?: StringMap;
  readonly dependencies?: StringMap;
  readonly devDependencies?: StringMap;
}

export interface HostProject {
  readonly folder: string;
  readonly manifest: Manifest;
  /** The root of its workspace, which may be the folder itself. */
  readonly workspace: string | undefined;
  /** Where its tools may be configured: the folder, and then the root of its workspace. */
  readonly homes: readonly string[];
  /** The dependencies of those folders. */
  readonly packages: ReadonlySet<string>;
}

export function readHostProject(folder: string): HostProject {
  const workspace = findWorkspace(folder);
  const homes = [...new Set([folder, workspace ?? folder])];
  const packages = homes
    .map(manifestIn)
    .flatMap((each) => Object.keys({ ...each.dependencies, ...each.devDependencies }));
  return { folder, manifest: manifestIn(folder), workspace, homes, packages: new Set(packages) };
}

/** A manifest that is missing or broken counts as empty. The package manager reports the latter. */
export function readManifest(path: string): Manifest {
  return attempt(() => JSON.parse(readText(path)) as Manifest | null) ?? {};
}

export const manifestIn = (folder: string): Manifest => readManifest(join(folder, 'package.json'));

function findWorkspace(folder: string): string | undefined {
  const has = (name: string): boolean => existsSync(join(folder, name));
  if (has('pnpm-workspace.yaml') || manifestIn(folder)['workspaces'] !== undefined) return folder;
  return has('.git') || dirname(folder) === folder ? undefined : findWorkspace(dirname(folder));
}

/** The paths of the files directly in these folders whose names match. */
export function filesNamed(folders: readonly string[], pattern: RegExp): string[] {
  return folders
    .filter((folder) => existsSync(folder))
    .flatMap((folder) =>
      readdirSync(folder)
        .filter((name) => pattern.test(name))
        .sort()
        .map((name) => join(folder, name)),
    )
    .filter((path) => isFile(path));
}

/** The folder or file of the host's own code. `lib` comes late, because it is often a build. */
export function findSources({ folder, manifest }: HostProject): string | undefined {
  const names = [
    'src',
    'source',
    'lib',
    'app',
    'packages',
    'index.ts',
    manifest.main ?? 'index.js',
  ];
  return names.find((name) => existsSync(join(folder, name)));
}
