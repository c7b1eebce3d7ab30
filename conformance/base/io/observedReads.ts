/**
 * Tells a watched run which files and folders its threads have read. The text of the code does not show
 * them all: it may compute the name of a module, or read its settings from a file.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { cacheFolder } from '../cache/cache.ts';

/** A path, with its stamp just before it was first read. */
export type ObservedRead = readonly [path: string, stamp: string];

interface Announcement {
  readonly read: ObservedRead;
  readonly changeMs: number;
}

const channelName = 'bisim-reads';
/** Node's own loaders of modules use these functions too. */
const readers = ['readFile', 'open', 'readdir', 'opendir'];
/** Leaves out an editor's temporary files. */
const lastingName = /^[^.#].*[^~]$/;

const { readdirSync, statSync } = fs;

let isObserving = false;

function inspect(path: string): { readonly stamp: string; readonly changeMs: number } {
  try {
    const stats = statSync(path);
    const { ino, size, mtimeMs, ctimeMs: changeMs } = stats;
    if (stats.isFile()) return { stamp: `${ino} ${size} ${mtimeMs} ${changeMs}`, changeMs };
    const names = stats.isDirectory() ? readdirSync(path) : [];
    return { stamp: names.filter((name) => lastingName.test(name)).join('/'), changeMs };
  } catch {
    return { stamp: '/missing', changeMs: 0 };
  }
}

/** Changes when a file is written, or when a folder gains or loses a name. */
export const stampOfRead = (path: string): string => inspect(path).stamp;

/** Call it before this thread loads the user's code. It does nothing outside a watched run. */
export function observeReads(): void {
  if (isObserving || getEnvironmentData(channelName) !== true) return;
  isObserving = true;
  const channel = new BroadcastChannel(channelName);
  channel.unref();
  const ownFolders = [resolve(cacheFolder(process.env)), '/proc/', '/sys/'];
  const seen = new Set<string>();
  const note = (target: unknown): void => {
    if (typeof target !== 'string' && !(target instanceof URL)) return;
    const path = resolve(target instanceof URL ? fileURLToPath(target) : target);
    if (seen.has(path) || ownFolders.some((folder) => path.startsWith(folder))) return;
    seen.add(path);
    const { stamp, changeMs } = inspect(path);
    channel.postMessage({ read: [path, stamp], changeMs } satisfies Announcement);
  };
  for (const name of readers) {
    beforeEachRead(fs, name, note);
    beforeEachRead(fs, `${name}Sync`, note);
    beforeEachRead(fs.promises, name, note);
  }
  syncBuiltinESMExports();
}

function beforeEachRead(holder: object, name: string, note: (target: unknown) => void): void {
  const original = Reflect.get(holder, name) as (...args: unknown[]) => unknown;
  const opensFile = /^open(?:Sync)?$/.test(name);
  const wrapped = (...args: unknown[]): unknown => {
    if (!opensFile || isReadOnly(args[1])) note(args[0]);
    return original(...args);
  };
  Reflect.set(holder, name, Object.setPrototypeOf(wrapped, original));
}

function isReadOnly(flags: unknown): boolean {
  if (typeof flags === 'number') return flags === fs.constants.O_RDONLY;
  return typeof flags !== 'string' || flags === 'r';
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
      ({ read: [path], changeMs }) => changeMs < startMs || fs.existsSync(path),
    );
    // The first stamp of each path is the one that stays.
    return [...new Map(lasting.map(({ read }) => read).reverse())];
  };
}
