/**
 * Tells a watched run which files and folders its threads have read. The text of the code does not show
 * them all: it may compute the name of a module, or read its settings from a file.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { cacheFolder } from '../cache/cache.ts';
import { isObject } from '../collections/isObject.ts';

/** A path, with its stamp just before it was first read. */
export type ObservedRead = readonly [path: string, stamp: string];

interface Announcement {
  readonly read: ObservedRead;
  readonly changeMs: number;
}

const channelName = 'bisim-reads';
/** Node's own loaders of modules use these functions too. */
const readers = ['readFile', 'open', 'readdir', 'opendir', 'copyFile', 'cp'];
const probes = ['exists', 'access', 'stat', 'lstat'];
/** Leaves out an editor's temporary files. */
const lastingName = /^[^.#].*(?<!~)$/;

const missingStamp = '/missing';
/** For a path of which the code has only asked whether it exists. */
export const presentStamp = '/present';

const { existsSync, readdirSync, statSync } = fs;

export const readFolderUnobserved = (path: string): fs.Dirent[] =>
  readdirSync(path, { withFileTypes: true });

function inspect(path: string, isProbe: boolean): Announcement {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return { read: [path, missingStamp], changeMs: 0 };
    return { read: [path, isProbe ? presentStamp : stampOf(path, stats)], changeMs: stats.ctimeMs };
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

type Note = (target: unknown, isProbe: boolean) => void;

let note: Note | undefined;

/** Treats a file as one that this thread has read. */
export function noteRead(path: string): void {
  observeReads();
  note?.(path, false);
}

/** Call it before this thread loads the user's code. It does nothing outside a watched run. */
export function observeReads(): void {
  if (note !== undefined || getEnvironmentData(channelName) !== true) return;
  note = createAnnouncer();
  for (const name of [...readers, ...probes]) {
    beforeEachRead(fs, name, note);
    beforeEachRead(fs, `${name}Sync`, note);
    if (name in fs.promises) beforeEachRead(fs.promises, name, note);
  }
  if ('loadEnvFile' in process) beforeEachRead(process, 'loadEnvFile', note);
  syncBuiltinESMExports();
}

function createAnnouncer(): Note {
  const channel = new BroadcastChannel(channelName);
  channel.unref();
  const ownFolders = [resolve(cacheFolder(process.env)), '/proc/', '/sys/'];
  const seen = new Set<string>();
  return (target, isProbe) => {
    const path = pathOf(target);
    if (path === undefined) return;
    const key = `${isProbe} ${path}`;
    if (seen.has(key) || ownFolders.some((folder) => path.startsWith(folder))) return;
    seen.add(key);
    channel.postMessage(inspect(path, isProbe));
  };
}

function beforeEachRead(holder: object, name: string, onRead: Note): void {
  const original = Reflect.get(holder, name) as (...args: unknown[]) => unknown;
  const baseName = name.replace(/Sync$/, '');
  const wrapped = (...args: unknown[]): unknown => {
    const [target = '.env', flags] = args;
    if (baseName !== 'open' || opensForReading(flags)) onRead(target, probes.includes(baseName));
    if (args.some(isRecursive)) for (const path of pathsUnder(target)) onRead(path, false);
    return original(...args);
  };
  Reflect.set(holder, name, Object.setPrototypeOf(wrapped, original));
}

function opensForReading(flags: unknown): boolean {
  if (typeof flags === 'number') return flags === fs.constants.O_RDONLY;
  return typeof flags !== 'string' || flags.startsWith('r');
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
export function collectReads(): (startMs: number) => ObservedRead[] {
  setEnvironmentData(channelName, true);
  const channel = new BroadcastChannel(channelName);
  const announced: Announcement[] = [];
  channel.onmessage = (event) => announced.push((event as { data: Announcement }).data);
  return (startMs) => {
    const port = channel as unknown as MessagePort;
    for (let queued = receiveMessageOnPort(port); queued; queued = receiveMessageOnPort(port))
      announced.push(queued.message as Announcement);
    channel.close();
    const lasting = announced.filter(
      ({ read: [path], changeMs }) => changeMs < startMs || existsSync(path),
    );
    const stamps = new Map<string, string>();
    for (const [path, stamp] of lasting.map(({ read }) => read))
      if ((stamps.get(path) ?? presentStamp) === presentStamp) stamps.set(path, stamp);
    return [...stamps];
  };
}
