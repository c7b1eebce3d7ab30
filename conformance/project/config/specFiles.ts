/**
 * Resolves the files of a model: the root module, its cfg, and the folders whose modules it may
 * extend. An unsuitable path is rejected here, before any JVM starts.
 */
import { existsSync, lstatSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, resolve } from 'node:path';
import type { Config } from '../../config.ts';
import { configIn, configNames } from '../../base/io/configNames.ts';
import { readHead } from '../../base/io/readHead.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { communityModules } from '../../tla/tlc/communityModules.ts';
import {
  cfgStem,
  hasConfigSection,
  isCfgPath,
  isLaunchPath,
  isNamedAfter,
  readCfgText,
} from '../../tla/tlc/cfgText.ts';
import { moduleNames } from '../../tla/modules/moduleNames.ts';
import { readModule, specBytesMax } from '../../tla/modules/readModule.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { isGzip } from '../../base/io/gzip.ts';
import { rejectUtf16 } from '../../base/io/utf8.ts';
import { modelsNear } from './listedModels.ts';
import { adviceIfMoved, findNamedModel, ModelChoiceError, rejectSecondCfg } from './modelNames.ts';
import { extendingRoot, rootModule } from './rootModule.ts';
import { type ProjectSettings, readProjectSettings } from './projectSettings.ts';
import { rejectCommunityNeeds } from '../../tla/tlc/communityNeeds.ts';
import {
  constantNameOf,
  firstModelFlag,
  type SavedFiles,
  type FlagModelRequest,
} from './flagModel/modelFlags.ts';

export interface SpecFiles {
  /** Absolute path of the root .tla. It may be generated: see `writtenModule`. */
  readonly module: string;
  /** Absolute path of the .cfg, or of a .tla with a CONFIG section. It may be generated: see `writtenModel`. */
  readonly cfg: string;
  /** The files that --save-config has written. */
  readonly saved?: SavedFiles;
  /** The constants that the user's model lacks. `cfg` has the values of one trace for them. */
  readonly constantsFromTraces?: readonly string[];
  /** The constants that `--constant` gives. */
  readonly flaggedConstants?: readonly string[];
  /** The name of the cfg file, without its extension. */
  readonly name: string;
  readonly libraryPaths: readonly string[];
  /**
   * The project root: the nearest enclosing folder with a bisim.config.ts or package.json, or else
   * the module's folder.
   */
  readonly root: string;
  /** The action names that the binding uses, if the files belong to a binding. */
  readonly bound?: readonly string[];
  /**
   * For each action, the names of the values that it picks with `\E`. An adapter receives them
   * after the arguments that range over constant sets.
   */
  readonly picked?: Readonly<Record<string, readonly string[]>>;
}

/** The files that the user has written, before any flag is applied. */
export interface FoundSpec extends Pick<SpecFiles, 'module' | 'libraryPaths' | 'root'> {
  readonly cfg: string | undefined;
}

export interface SpecFilesRequest {
  /** The path of a .tla file, with or without the extension, or of a cfg, or a model's listed name. */
  readonly spec: string;
  /**
   * The path of a .cfg or .launch file, relative to `from` or to the spec's folder. Default: the cfg named
   * after the spec, or else the spec's CONFIG section. A .tla file stands for its section.
   */
  readonly cfg?: string;
  /** The flags of a command. If this is present, even without a flag, the spec needs no cfg. */
  readonly modelFlags?: FlagModelRequest | undefined;
  /** Additional module folders, which are searched before those of the config. */
  readonly libraries?: readonly string[];
  /** Whether to include the CommunityModules. Default: as the config says, or else if needed. */
  readonly community?: boolean | undefined;
  /** The folder against which relative paths are resolved. */
  readonly from: string;
}

/**
 * Returns `path` if it is a regular file, and otherwise throws a UsageError. `kind` says what the
 * file should be, and `hint` what the user should do.
 */
export function requireFile(path: string, kind: string, hint: string): string {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile()) return path;
  const problem = stats === undefined ? 'there is no' : 'a folder or device is not a';
  throw new UsageError('no-file', `${problem} ${kind}: ${path}`, hint);
}

function requireFolder(path: string): string {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) return path;
  throw new UsageError('no-library', `there is no module folder ${path}`, 'Correct its path.');
}

/**
 * Returns the nearest folder at or above `from` that has a config or a package.json, or else `from`
 * itself.
 */
export function projectRoot(from: string): string {
  for (let folder = resolve(from); ; folder = dirname(folder)) {
    const markers = [...configNames, 'package.json'];
    if (markers.some((name) => existsSync(join(folder, name)))) return folder;
    if (folder === dirname(folder)) return resolve(from);
  }
}

export async function specFiles(request: SpecFilesRequest): Promise<SpecFiles> {
  const found = await findSpec(request);
  const { module, cfg } = found;
  const modelFlags = withSavedConstants(request.modelFlags ?? {}, found);
  const name = cfgStem(cfg ?? module);
  const isChanged =
    firstModelFlag(modelFlags) !== undefined || modelFlags.traceValues !== undefined;
  if (cfg !== undefined && !isLaunchPath(cfg) && !isChanged) return { ...found, cfg, name };
  const { buildFlagModel } = await import('./flagModel/buildFlagModel.ts');
  return { ...found, ...(await buildFlagModel(found, modelFlags)), name };
}

function withSavedConstants(request: FlagModelRequest, found: FoundSpec): FlagModelRequest {
  const { savedConstants, constants = [] } = request;
  const { module, cfg = module, libraryPaths } = found;
  if (savedConstants?.cfgName !== basename(cfg)) return request;
  // The spec may have lost a constant since the trace was saved.
  const names = specClosure(module, libraryPaths).files.map((path) =>
    moduleNames(readModule(path)),
  );
  const entries = savedConstants.entries.filter((entry) =>
    names.some(({ introduced }) => introduced.has(constantNameOf(entry))),
  );
  return { ...request, constants: [...entries, ...constants] };
}

/** Finds the root module and the cfg of a model, however the user has named it. */
export async function findSpec(request: SpecFilesRequest): Promise<FoundSpec> {
  const { spec, from, modelFlags = {} } = request;
  const named = await findNamedModel(spec, from);
  if (named !== undefined) {
    rejectSecondCfg(spec, request.cfg);
    const moved = await adviceIfMoved(named.cfg, from);
    const cfg = requireFile(named.cfg, 'cfg', moved ?? 'Correct the path.');
    if (isLaunchPath(cfg)) checkCfgFile(cfg);
    const module = named.module ?? (await rootModule(cfg));
    if (module !== undefined) return findFiles({ ...request, spec: module, cfg });
    const advice = `Give its root .tla file, and add --config ${shellWord(spec)}.`;
    throw new UsageError('no-module', `no module beside ${spec} has a name like it`, advice);
  }
  const found = await findFiles(request);
  const { cfg } = found;
  const root = cfg && (await extendingRoot({ ...found, cfg }, modelFlags));
  return root ? findFiles({ ...request, spec: root, cfg }) : found;
}

async function findFiles(request: SpecFilesRequest): Promise<FoundSpec> {
  const { spec, libraries, community, from } = request;
  const specPath = resolve(from, spec);
  const wanted =
    extname(specPath) === '.tla' || existsSync(specPath) ? specPath : `${specPath}.tla`;
  const moved = await adviceIfMoved(wanted, from);
  const module = requireFile(
    wanted,
    'TLA+ module',
    moved ?? 'Give the path of the root .tla file.',
  );
  if (extname(module) !== '.tla') {
    const next = renamingAdvice(module, '.tla') ?? 'Give the root .tla file.';
    throw new UsageError('no-module', `${module} is not a .tla file`, next);
  }
  const root = projectRoot(dirname(module));
  const extraLibraries = (libraries ?? []).map((path) => requireFolder(resolve(from, path)));
  checkModuleFile(module);
  const path = await cfgPath(module, request);
  if (path !== undefined) checkCfgFile(path);
  const libraryPaths = await libraryPathsOf(module, extraLibraries, community);
  return { module, cfg: path, libraryPaths, root };
}

/** SANY and TLC find a file only by an extension in lower case. */
function renamingAdvice(path: string, extension: string): string | undefined {
  const own = extname(path);
  if (own === extension || own.toLowerCase() !== extension) return undefined;
  return `Rename ${basename(path)} to ${basename(path, own)}${extension}: TLC needs the extension in lower case.`;
}

async function librarySettings(
  root: string,
): Promise<Pick<ProjectSettings, 'libraries' | 'community' | 'declinesCommunity'>> {
  const path = configIn(root);
  return path === undefined ? { libraries: [], community: false } : readProjectSettings(path);
}

export async function librariesOf(root: string): Promise<string[]> {
  return resolveLibraries(root, await librarySettings(root));
}

/** Throws if the spec needs the CommunityModules, and the flag or else the config declines them. */
async function libraryPathsOf(
  module: string,
  given: readonly string[],
  communityFlag: boolean | undefined,
): Promise<string[]> {
  const root = projectRoot(dirname(module));
  const { libraries, community, declinesCommunity } = await librarySettings(root);
  const configured = await resolveLibraries(root, {
    libraries,
    community: communityFlag ?? community,
  });
  const libraryPaths = [...given, ...configured];
  if (communityFlag === false) rejectCommunityNeeds({ module, libraryPaths }, '--no-community');
  else if (declinesCommunity) rejectCommunityNeeds({ module, libraryPaths }, '`community: false`');
  return libraryPaths;
}

/**
 * Returns the library folders of a config that exist, and downloads the CommunityModules if it asks
 * for them.
 */
export async function resolveLibraries(
  root: string,
  { libraries, community }: Pick<Config, 'libraries' | 'community'>,
): Promise<string[]> {
  const folders = libraries.map((path) => resolve(root, path)).filter((path) => existsSync(path));
  return community ? [...folders, await communityModules()] : folders;
}

async function cfgPath(
  module: string,
  { cfg, from, modelFlags }: SpecFilesRequest,
): Promise<string | undefined> {
  if (modelFlags?.withoutCfg) return undefined;
  const folder = dirname(module);
  const upperCase = `${module.slice(0, -'.tla'.length)}.CFG`;
  const hint =
    renamingAdvice(existsSync(upperCase) ? upperCase : '', '.cfg') ??
    'Specify the .cfg with --config, or put one with the module’s name beside it.';
  if (cfg === undefined) {
    const path = await findDefaultCfg(module, folder);
    // A misnamed cfg or a broken link shows that the user has meant a cfg to be read.
    const isAbsent = [path, upperCase].every((each) => !lstatSync(each, { throwIfNoEntry: false }));
    return isAbsent && modelFlags !== undefined ? undefined : requireFile(path, 'cfg', hint);
  }
  const name = isCfgPath(cfg) ? cfg : `${cfg}.cfg`;
  const withLowerCase = `${cfg.replace(/\.cfg$/i, '')}.cfg`;
  const names = cfg.endsWith('.tla') ? [withLowerCase, name] : [name, withLowerCase];
  const existing = names
    .flatMap((each) => [resolve(from, each), resolve(folder, each)])
    .find((path) => existsSync(path));
  const path = existing ?? (await findNamedModel(cfg, from))?.cfg ?? resolve(from, name);
  return requireFile(path, 'cfg', hint);
}

/**
 * Returns the cfg with the module's name, or else the only one whose name starts with it,
 * optionally after `MC`, or else the module if it has a CONFIG section.
 */
async function findDefaultCfg(module: string, folder: string): Promise<string> {
  const stem = basename(module, '.tla');
  const sameName = join(folder, `${stem}.cfg`);
  if (existsSync(sameName)) return sameName;
  const matches = readdirSync(folder).filter(
    (name) => name.endsWith('.cfg') && isNamedAfter(name, stem),
  );
  const [first] = matches;
  if (first !== undefined && matches.length === 1) return join(folder, first);
  if (hasConfigSection(module)) return module;
  if (matches.length < 2) return sameName;
  const listed = await modelsNear(folder);
  const candidates = matches
    .map((name) => join(folder, name))
    .map((cfg) => listed.find((model) => model.cfg === cfg) ?? { cfg });
  throw new ModelChoiceError('which-cfg', `${stem} has ${matches.length} cfgs`, candidates);
}

// Files are validated by name, size and first bytes only, so a huge invalid file is rejected
// quickly.
const cfgBytesMax = 1024 * 1024;
const headBytes = 64 * 1024;

function checkModuleFile(path: string): void {
  const name = basename(path, '.tla');
  const hint = 'Give the path of the root .tla file.';
  if (!/^\w*[A-Za-z]\w*$/.test(name)) {
    const message = `${path} cannot be a module: names may contain only letters, digits and _`;
    throw new UsageError('no-module', message, `Rename the module and its file. ${hint}`);
  }
  const { size } = statSync(path);
  if (size === 0) throw new UsageError('no-module', `${path} is empty`, hint);
  const head = readHead(path, headBytes);
  checkEncoding(path, head);
  const lacksModuleHeader = head.includes(0) || !/MODULE/.test(head.toString('latin1'));
  if (size > specBytesMax || lacksModuleHeader) {
    const reason = lacksModuleHeader
      ? 'has no MODULE line'
      : `has ${size} bytes, more than any module`;
    throw new UsageError('no-module', `${path} is not a TLA+ module: it ${reason}`, hint);
  }
}

function checkCfgFile(path: string): void {
  const { size } = statSync(path);
  const hint = 'Specify a TLC .cfg file with --config.';
  // An empty cfg is valid for a module without variables. For other modules, TLC reports what is
  // missing.
  const head = readHead(path, headBytes);
  checkEncoding(path, head);
  if (size > cfgBytesMax || head.includes(0)) {
    throw new UsageError('no-cfg', `${path} is not a cfg file (${size} bytes)`, hint);
  }
  // This throws if the section is missing.
  if (path.endsWith('.tla')) readCfgText(path);
}

/** Rejects a file that may be valid, but is compressed or encoded in a way that TLC cannot read. */
function checkEncoding(path: string, head: Buffer): void {
  if (isGzip(head))
    throw new UsageError('packed', `${path} is compressed with gzip`, 'Unpack it first: gunzip.');
  rejectUtf16(head, path);
}
