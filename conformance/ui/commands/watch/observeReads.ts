/**
 * Node preloads this into each thread of a watched run, before any module can keep a function of `fs`.
 * It tells the watcher of every file that the toolkit, Node's loaders or the user's code reads.
 */
import { subscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import Module from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { isObject } from '../../../base/collections/isObject.ts';
import { fileUseDescriptor, inspect, presentStamp, type FileUse } from './fileUse.ts';

type Access = 'read' | 'probe' | 'write' | 'remove';

/** What each does to its first arguments. */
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
  rename: ['remove', 'write'],
  writeFile: ['write'],
  appendFile: ['write'],
  mkdir: ['write'],
  rm: ['remove'],
  unlink: ['remove'],
};

const { existsSync, readdirSync, writeSync } = fs;
const seen = new Set<string>();

function announce(use: FileUse): void {
  try {
    writeSync(fileUseDescriptor, `${JSON.stringify(use)}\n`);
  } catch {
    // The watcher has gone, and this process is about to end.
  }
}

function note(target: unknown, access: Access): void {
  const path = pathOf(target);
  if (path === undefined || seen.has(`${access} ${path}`)) return;
  seen.add(`${access} ${path}`);
  if (access === 'read' || access === 'probe') return announce(inspect(path, access === 'probe'));
  if (access === 'remove') return announce({ kind: access, path });
  for (const each of changedByWriting(path)) announce({ kind: access, path: each });
}

function changedByWriting(path: string): string[] {
  if (!existsSync(path)) return [path, dirname(path)];
  return inspect(path, true).stamp === presentStamp ? [] : [path];
}

function pathOf(target: unknown): string | undefined {
  if (target instanceof URL) return fileURLToPath(target);
  return typeof target === 'string' ? resolve(target) : undefined;
}

function observe(holder: object, name: string, accesses: readonly Access[]): void {
  const original = Reflect.get(holder, name) as ((...args: unknown[]) => unknown) | undefined;
  if (original === undefined) return;
  const opensFile = /^open(?:Sync)?$/.test(name);
  const wrapped = (...args: unknown[]): unknown => {
    // Only `loadEnvFile` has a default.
    const [first = '.env', second] = args;
    if (opensFile) for (const access of accessesOfFlags(second)) note(first, access);
    else for (const [i, access] of accesses.entries()) note([first, second][i], access);
    if (accesses[0] === 'read' && args.some(isRecursive))
      for (const path of pathsUnder(first)) note(path, 'read');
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

/** Node looks for a required file without `fs`, and reads nothing if that is missing. */
function observeRequires(): void {
  const original = Reflect.get(Module, '_resolveFilename') as (...args: unknown[]) => string;
  const wrapped = (name: string, parent?: Module, ...rest: unknown[]): string => {
    if (name.startsWith('.') || isAbsolute(name)) {
      const path = resolve(parent?.path ?? '.', name);
      for (const ending of ['', '.js', '.json']) note(path + ending, 'probe');
    }
    return original.call(Module, name, parent, ...rest);
  };
  Reflect.set(Module, '_resolveFilename', wrapped);
}

/** The user's code, and its children, must find the options as they would without --watch. */
function removeOwnOption(): void {
  const others = process.env['NODE_OPTIONS']!.replace(/^--require "(?:[^"\\]|\\.)*" /, '');
  if (others === '') delete process.env['NODE_OPTIONS'];
  else process.env['NODE_OPTIONS'] = others;
}

for (const [name, accesses] of Object.entries(accessesByFunction)) {
  observe(fs, name, accesses);
  observe(fs, `${name}Sync`, accesses);
  observe(fs.promises, name, accesses);
}
observe(process, 'loadEnvFile', ['read']);
observeRequires();
subscribe('bisim:adapter', (use) => announce(use as FileUse));
if (isMainThread) removeOwnOption();
