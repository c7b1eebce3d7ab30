/**
 * Tells a watched run which files and folders its threads have read. The text of the code does not show
 * them all: it may compute the name of a module, or read its settings from a file.
 */
import fs from 'node:fs';
import Module, { syncBuiltinESMExports } from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { cacheFolder } from '../cache/cache.ts';
import { isObject } from '../collections/isObject.ts';
import { isFile } from '../io/isFile.ts';

/** A path, with its stamp just before it was first read. */
export type ObservedRead = readonly [path: string, stamp: string];

export interface FileUse {
  readonly reads: readonly ObservedRead[];
  /** The files that the run itself has written or removed, and the folders that it has added to. */
  readonly written: readonly string[];
}

interface Inspection {
  readonly read: ObservedRead;
  readonly changeMs: number;
}

type Announcement = Inspection | { readonly written: readonly string[] };
type Access = 'read' | 'probe' | 'write';

const channelName = 'bisim-reads';
/** What each does to its first arguments. Node's own loaders of modules use these functions too. */
const accessesByFunction: Readonly<Record<string, readonly Access[]>> = {
  readFile: ['read'],
  open: ['read'],
  readdir: ['read'],
  opendir: ['read'],
  exists: ['probe'],
  access: ['probe'],
  stat: ['probe'],
  lstat: ['probe'],
  copyFile: ['read', 'write'],
  cp: ['read', 'write'],
  rename: ['write', 'write'],
  writeFile: ['write'],
  appendFile: ['write'],
  mkdir: ['write'],
  rm: ['write'],
  unlink: ['write'],
};
/** Leaves out an editor's temporary files. */
const lastingName = /^[^.#].*(?<!~)$/;

const missingStamp = '/missing';
/** For a folder of which the code has only asked whether it exists. */
export const presentStamp = '/present';

const { existsSync, readdirSync, statSync } = fs;

/** Empty for a folder that cannot be read. */
export function readFolderUnobserved(path: string): fs.Dirent[] {
  try {
    return readdirSync(path, { withFileTypes: true });
  } catch {
    return [];
  }
}

function inspect(path: string, isProbe: boolean): Inspection {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return { read: [path, missingStamp], changeMs: 0 };
    return {
      read: [path, isProbe && !stats.isFile() ? presentStamp : stampOf(path, stats)],
      changeMs: stats.ctimeMs,
    };
  } catch {
    return { read: [path, missingStamp], changeMs: 0 };
  }
}

function stampOf(path: string, stats: fs.Stats): string {
  if (stats.isFile()) return `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`;
  const names = stats.isDirectory() ? readdirSync(path) : [];
  return names.filter((name) => lastingName.test(name)).join('/');
}

/** Differs from `known` once a file is written, or a folder gains or loses a name. */
export const stampOfRead = (path: string, known: string | undefined): string =>
  inspect(path, known === presentStamp).read[1];

type Note = (target: unknown, access: Access) => void;

let note: Note | undefined;

/** Treats a file as one that this thread has read. */
export function noteRead(path: string): void {
  observeReads();
  note?.(path, 'read');
}

/** Call it before this thread loads the user's code. It does nothing outside a watched run. */
export function observeReads(): void {
  if (note !== undefined || getEnvironmentData(channelName) !== true) return;
  note = createAnnouncer();
  for (const [name, accesses] of Object.entries(accessesByFunction)) {
    observe(fs, name, accesses);
    observe(fs, `${name}Sync`, accesses);
    observe(fs.promises, name, accesses);
  }
  observe(process, 'loadEnvFile', ['read']);
  observeRequires();
  syncBuiltinESMExports();
}

/** Node looks for a required file without `fs`, and reads nothing if that is missing. */
function observeRequires(): void {
  const original = Reflect.get(Module, '_resolveFilename') as (...args: unknown[]) => string;
  const wrapped = (name: string, parent?: Module, ...rest: unknown[]): string => {
    if (name.startsWith('.') || isAbsolute(name)) {
      const path = resolve(parent?.path ?? '.', name);
      for (const ending of ['', '.js', '.json']) note!(path + ending, 'read');
    }
    return original.call(Module, name, parent, ...rest);
  };
  Reflect.set(Module, '_resolveFilename', wrapped);
}

function createAnnouncer(): Note {
  const channel = new BroadcastChannel(channelName);
  channel.unref();
  const ownFolders = [resolve(cacheFolder(process.env)), '/proc/', '/sys/'];
  const seen = new Set<string>();
  return (target, access) => {
    const path = pathOf(target);
    if (path === undefined) return;
    const key = `${access} ${path}`;
    if (seen.has(key) || ownFolders.some((folder) => path.startsWith(folder))) return;
    seen.add(key);
    channel.postMessage(
      access === 'write' ? { written: changedByWriting(path) } : inspect(path, access === 'probe'),
    );
  };
}

function changedByWriting(path: string): string[] {
  if (!existsSync(path)) return [path, dirname(path)];
  return isFile(path) ? [path] : [];
}

function observe(holder: object, name: string, accesses: readonly Access[]): void {
  const original = Reflect.get(holder, name) as ((...args: unknown[]) => unknown) | undefined;
  if (original === undefined) return;
  const opensFile = /^open(?:Sync)?$/.test(name);
  const wrapped = (...args: unknown[]): unknown => {
    // Only `loadEnvFile` has a default.
    const [first = '.env', second] = args;
    if (opensFile) for (const access of accessesOfFlags(second)) note!(first, access);
    else for (const [i, access] of accesses.entries()) note!([first, second][i], access);
    if (accesses[0] === 'read' && args.some(isRecursive))
      for (const path of pathsUnder(first)) note!(path, 'read');
    return original(...args);
  };
  Reflect.set(holder, name, Object.setPrototypeOf(wrapped, original));
}

function accessesOfFlags(flags: unknown): Access[] {
  if (typeof flags === 'number') return flags === fs.constants.O_RDONLY ? ['read'] : ['write'];
  if (typeof flags !== 'string' || flags === 'r') return ['read'];
  return flags.startsWith('r') ? ['read', 'write'] : ['write'];
}

const isRecursive = (options: unknown): boolean =>
  isObject(options) && options['recursive'] === true;

function pathsUnder(target: unknown): string[] {
  try {
    const folder = pathOf(target)!;
    return readdirSync(folder, { recursive: true }).map((name) => join(folder, String(name)));
  } catch {
    // The call itself reports what is wrong with its path.
    return [];
  }
}

function pathOf(target: unknown): string | undefined {
  if (target instanceof URL) return fileURLToPath(target);
  return typeof target === 'string' ? resolve(target) : undefined;
}

/**
 * Makes this thread, and those that start later, announce their reads. The returned function ends the
 * collection. It leaves out temporary files: those that were made after `startMs`, and are gone.
 */
export function collectReads(): (startMs: number) => FileUse {
  setEnvironmentData(channelName, true);
  const channel = new BroadcastChannel(channelName);
  const announced: Announcement[] = [];
  channel.onmessage = (event) => announced.push((event as { data: Announcement }).data);
  return (startMs) => {
    const port = channel as unknown as MessagePort;
    for (let queued = receiveMessageOnPort(port); queued; queued = receiveMessageOnPort(port))
      announced.push(queued.message as Announcement);
    channel.close();
    const written = announced.flatMap((each) => ('written' in each ? each.written : []));
    const lasting = announced
      .filter((each) => 'read' in each)
      .filter(({ read: [path], changeMs }) => changeMs < startMs || existsSync(path));
    const stamps = new Map<string, string>();
    for (const [path, stamp] of lasting.map(({ read }) => read))
      if ((stamps.get(path) ?? presentStamp) === presentStamp) stamps.set(path, stamp);
    return { reads: [...stamps], written };
  };
}
