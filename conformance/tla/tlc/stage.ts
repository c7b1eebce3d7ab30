// Creates a stage: the temporary directory, with a copy of the spec, in which one TLC run works.
// TLC was observed to load and run any .class file next to a spec, so only .tla and .cfg files are
// copied unless Java overrides are allowed. The directory is fresh, has its own tmpdir and metadir,
// and is removed afterwards.

import { randomUUID } from 'node:crypto';
import { copyFileSync, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { copyFile, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, extname, join, resolve } from 'node:path';
import { changedTextOf, specBytesMax } from '../modules/readModule.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import type { Jar } from './jar.ts';
import { rollingModules } from './ioModules.ts';
import { guardedModules, guardPlaceholders } from './placeholders.ts';
import { proofStandIns } from './proofLibrary/standIns.ts';
import { embeddedModules } from '../modules/embeddedModules.ts';
import { asciiModule } from '../modules/unicode/conversion.ts';
import { rejectNameClashes } from './nameClashes.ts';
import { fetchNeededModules, suppliedModules } from './communityNeeds.ts';
import { modulesInJar } from './jarContents.ts';

export interface GeneratedModule {
  /** The module name, without .tla. */
  readonly name: string;
  readonly text: string;
}

/** Where the modules of a spec are found. */
export interface SpecModules {
  /** Path of the root module's .tla. */
  readonly module: string;
  readonly libraryPaths?: readonly string[];
  readonly modules?: readonly GeneratedModule[];
}

export interface Stage {
  readonly folder: string;
  /** The folder that contains the specs, and TLC's working directory. */
  readonly specs: string;
  readonly tmp: string;
  /** TLC's metadir, in which it stores states and trace files. */
  readonly meta: string;
  /** Class path entries for the Java code next to the spec. Empty unless overrides are allowed. */
  readonly jars: readonly string[];
  remove(): Promise<void>;
}

const specExtensions = ['.tla', '.cfg'];
const codeExtensions = ['.class', '.jar'];

/** Lists the files to copy. Asynchronous calls would cost several times as much as the work. */
export function stagedNames(folder: string, extensions: readonly string[]): string[] {
  return readdirSync(folder).filter((name) => {
    const [path, extension] = [join(folder, name), extname(name)];
    // Follow symbolic links, which may point to a folder or to nothing.
    if (!extensions.includes(extension) || !existsSync(path)) return false;
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() && (stats.size <= specBytesMax || !specExtensions.includes(extension));
  });
}

/** The copy of a read-only file is read-only too, so it is removed first. */
export async function replaceFile(path: string, content: string | Buffer): Promise<void> {
  await rm(path, { force: true });
  await writeFile(path, content);
}

async function copySpecs(from: string, to: string, extensions: readonly string[]): Promise<void> {
  for (const name of stagedNames(from, extensions)) {
    const [source, copy] = [join(from, name), join(to, name)];
    const text = extname(name) === '.tla' ? changedTextOf(source) : undefined;
    if (text === undefined) copyFileSync(source, copy);
    else await replaceFile(copy, text);
  }
}

/**
 * The folders that a spec's modules come from. The spec's own folder is first, and takes precedence
 * for duplicate names.
 */
function foldersOf(module: string, libraryPaths: readonly string[]): string[] {
  return [...new Set([dirname(resolve(module)), ...libraryPaths.map((path) => resolve(path))])];
}

async function guardPlaceholderOperators(specs: string): Promise<void> {
  const files = new Set(await readdir(specs));
  for (const name of guardedModules.filter((each) => files.has(`${each}.tla`))) {
    const path = join(specs, `${name}.tla`);
    const text = guardPlaceholders(name, readFileSync(path, 'utf8'));
    await replaceFile(path, text);
  }
}

/**
 * Writes stubs for library modules that the spec imports but that are not available. `rolling` is
 * set for a pre-release build of TLC 1.8, which provides some of them itself.
 */
async function addStubModules(
  specs: string,
  roots: readonly string[],
  rolling: boolean,
): Promise<void> {
  const files = new Set(await readdir(specs));
  const jars = [...files].filter((name) => extname(name) === '.jar');
  const modulesInJars = new Map(jars.flatMap((name) => modulesInJar(join(specs, name))));
  const stubs = proofStandIns(roots, (name) => {
    const file = `${name}.tla`;
    return files.has(file)
      ? readFileSync(join(specs, file), 'utf8')
      : modulesInJars.get(file)?.toString();
  });
  for (const [name, text] of stubs) {
    if (rolling && rollingModules.includes(name)) continue;
    const path = join(specs, `${name}.tla`);
    // On a case-insensitive file system this may be the user's `functions.tla`.
    if (!existsSync(path)) await writeFile(path, text);
  }
}

/** The texts that the checkers get in place of files: the embedded modules, and the given ones. */
export function generatedModulesOf(spec: SpecModules): readonly GeneratedModule[] {
  const given = (spec.modules ?? []).map(({ name, text }) => ({ name, text: asciiModule(text) }));
  return [...embeddedModules({ ...spec, modules: given }), ...given];
}

/** Adds the modules that have no file in the user's folders, and those that replace one. */
async function addModules(specs: string, spec: SpecModules, jar: Jar | undefined): Promise<void> {
  for (const { name, text } of suppliedModules(spec, jar))
    await replaceFile(join(specs, `${name}.tla`), text);
  await guardPlaceholderOperators(specs);
  for (const { name, text } of generatedModulesOf(spec))
    await replaceFile(join(specs, `${name}.tla`), text);
  const roots = [basename(spec.module, '.tla'), ...(spec.modules ?? []).map(({ name }) => name)];
  await addStubModules(specs, roots, jar?.rolling === true);
}

export async function makeStage(
  options: {
    /** If absent, no spec is copied. */
    module?: string;
    libraryPaths?: readonly string[];
    modules?: readonly GeneratedModule[];
    folder?: string;
    allowOverrides?: boolean;
    /** Adds no modules, for a copy that will be edited and then staged in turn. */
    onlyFiles?: boolean;
    dataFiles?: ReadonlyMap<string, string>;
  },
  jar?: Jar,
): Promise<Stage> {
  const spec = { ...options, module: options.module ?? '' };
  rejectNameClashes(spec);
  if (jar !== undefined) await fetchNeededModules(spec, jar);
  const folder = join(options.folder ?? tmpdir(), `bisim-tlc-${process.pid}-${randomUUID()}`);
  const specs = join(folder, 'specs');
  const tmp = join(folder, 'tmp');
  const meta = join(folder, 'meta');
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 3 });
  const extensions = options.allowOverrides
    ? [...specExtensions, ...codeExtensions]
    : specExtensions;
  const jars: string[] = [];
  try {
    for (const subfolder of [specs, tmp, meta]) await mkdir(subfolder, { recursive: true });
    const sources =
      options.module === undefined ? [] : foldersOf(options.module, options.libraryPaths ?? []);
    for (const from of sources.reverse()) {
      await copySpecs(from, specs, extensions);
    }
    if (!options.onlyFiles) await addModules(specs, spec, jar);
    for (const [name, source] of options.dataFiles ?? []) {
      await mkdir(dirname(join(specs, name)), { recursive: true });
      await copyFile(source, join(specs, name));
    }
    if (options.allowOverrides) {
      const names = (await readdir(specs)).filter((name) => extname(name) === '.jar');
      jars.push(specs, ...names.sort().map((name) => join(specs, name)));
    }
  } catch (cause) {
    await remove();
    throw stagingError(options.module ?? 'the worker', cause);
  }
  return { folder, specs, tmp, meta, jars, remove };
}

function stagingError(module: string, cause: unknown): Error {
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === 'ENOSPC') {
    return new EnvironmentError(
      'disk',
      `No space left to stage ${basename(module)}.`,
      'Free some space in the temporary folder, or point TMPDIR to another one.',
      cause,
    );
  }
  return new Error(`${basename(module)} could not be staged: ${message}`, { cause });
}
