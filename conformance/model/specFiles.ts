/**
 * From what stands on a command line or in a binding to the files of a model: the root module, its
 * cfg, and the folders whose modules it may extend. What must hold: a path that is not what it
 * should be is refused here, before any JVM starts, with what to do next.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, resolve } from 'node:path';
import { configNames } from '../sources/configNames.ts';
import { UsageError } from '../sources/usageError.ts';
import { communityModules } from '../tlc/communityModules.ts';
import { librariesNamed, type LibrariesNamed } from './librariesNamed.ts';
import { refuseNoCfg, refuseNoModule } from './refuseNoise.ts';

export interface SpecFiles {
  /** Absolute path of the root .tla. */
  readonly module: string;
  /** Absolute path of the .cfg. */
  readonly cfg: string;
  /** The cfg's stem. */
  readonly name: string;
  readonly libraryPaths: readonly string[];
  /** The folder of the nearest bisim.config.ts or package.json upwards, else the current one. */
  readonly root: string;
  /** What a binding calls its actions, where the files are those of one. */
  readonly bound?: readonly string[];
  /** By action: the arguments that an adapter receives after the constant ones. */
  readonly picked?: Readonly<Record<string, readonly string[]>>;
}

interface SpecGiven {
  /** Path of a .tla, or its stem. */
  readonly spec: string;
  /** Path of a .cfg, from `from` or from the spec's folder; the spec's own name if not given. */
  readonly cfg?: string;
  /** Further folders of modules, before those of the config. */
  readonly libraries?: readonly string[];
  /** The CommunityModules too, which may have to be fetched. */
  readonly community?: boolean | undefined;
  /** What relative paths start from. */
  readonly from: string;
}

/** A regular file, or a UsageError that says what it is instead. */
export function requireFile(path: string, what: string, next: string): string {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found?.isFile()) return path;
  const is = found === undefined ? 'there is no' : 'a folder or device is no';
  throw new UsageError('no-file', `${is} ${what}: ${path}`, next);
}

function requireFolder(path: string): string {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) return path;
  throw new UsageError('no-library', `there is no folder of modules ${path}`, 'Correct its path.');
}

/** The folder of the nearest config or package.json from `from` upwards; `from` where none is. */
export function projectRoot(from: string): string {
  for (let folder = resolve(from); ; folder = dirname(folder)) {
    const marks = [...configNames, 'package.json'];
    if (marks.some((name) => existsSync(join(folder, name)))) return folder;
    if (folder === dirname(folder)) return resolve(from);
  }
}

export async function specFiles(asked: SpecGiven): Promise<SpecFiles> {
  const { spec, cfg, libraries, community, from } = asked;
  const given = resolve(from, spec);
  const module = requireFile(
    extname(given) === '.tla' || existsSync(given) ? given : `${given}.tla`,
    'TLA+ module',
    'Give the path of the root .tla file.',
  );
  if (extname(module) !== '.tla') {
    throw new UsageError('no-module', `${module} is no .tla file`, 'Give the root .tla file.');
  }
  const root = projectRoot(dirname(module));
  const named = (libraries ?? []).map((path) => requireFolder(resolve(from, path)));
  refuseNoModule(module);
  const path = cfgPath(module, cfg, from);
  refuseNoCfg(path);
  const libraryPaths = [...named, ...(await librariesOf(root, community))];
  return { module, cfg: path, name: basename(path, '.cfg'), libraryPaths, root };
}

async function librariesOf(root: string, community = false): Promise<string[]> {
  const path = configNames.map((name) => join(root, name)).find((each) => existsSync(each));
  const named =
    path === undefined ? { libraries: [], community: false } : await librariesNamed(path);
  return librariesIn(root, { ...named, community: community || named.community });
}

/** The folders that a config names, as far as they are there; what it asks to be fetched is fetched. */
export async function librariesIn(
  root: string,
  { libraries, community }: LibrariesNamed,
): Promise<string[]> {
  const folders = libraries.map((path) => resolve(root, path)).filter((path) => existsSync(path));
  return community ? [...folders, await communityModules()] : folders;
}

function cfgPath(module: string, cfg: string | undefined, from: string): string {
  const folder = dirname(module);
  const next = 'Name the .cfg by --config, or put one of the module’s name beside it.';
  if (cfg === undefined) return requireFile(onlyCfg(module, folder), 'cfg', next);
  const stem = cfg.endsWith('.cfg') ? cfg : `${cfg}.cfg`;
  const near = [resolve(from, stem), resolve(folder, stem)].find((path) => existsSync(path));
  return requireFile(near ?? resolve(from, stem), 'cfg', next);
}

/** The cfg of the module's own name, or the only one whose name begins with it. */
function onlyCfg(module: string, folder: string): string {
  const stem = basename(module, '.tla');
  const own = join(folder, `${stem}.cfg`);
  if (existsSync(own)) return own;
  const like = readdirSync(folder).filter(
    (name) => name.endsWith('.cfg') && new RegExp(`^(MC)?${stem}(\\b|[-_])`).test(name),
  );
  const [first] = like;
  if (first !== undefined && like.length === 1) return join(folder, first);
  if (like.length < 2) return own;
  throw new UsageError(
    'which-cfg',
    `${stem} has ${like.length} cfgs: ${like.sort().join(', ')}`,
    'Name one by --config.',
  );
}
