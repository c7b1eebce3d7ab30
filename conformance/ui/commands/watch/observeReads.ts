/**
 * Node preloads this into each thread of a watched run, before any module can keep a function of `fs`.
 * It tells the watcher of every file that the toolkit, Node's loaders or the user's code reads.
 */
import { subscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import Module from 'node:module';
import { isAbsolute, join, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import workerThreads, { type WorkerOptions } from 'node:worker_threads';
import { isObject } from '../../../base/collections/isObject.ts';
import { attempt } from '../../../base/errors/attempt.ts';
import { inspect } from '../../../base/io/fileStamp.ts';
import { fileUseDescriptor, type FileUse } from './fileUse.ts';

type Access = 'read' | 'probe' | 'write' | 'remove';

/** What each does to its first arguments. */
const accessesByFunction: Readonly<Record<string, readonly Access[]>> = {
  readFile: ['read'],
  open: ['read'],
  openAsBlob: ['read'],
  readdir: ['read'],
  opendir: ['read'],
  exists: ['probe'],
  access: ['probe'],
  stat: ['probe'],
  lstat: ['probe'],
  realpath: ['probe'],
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
const ownFlag = `--require=${__filename}`;
const bundleFolder = __dirname + sep;
const seen = new Set<string>();

function announce(use: FileUse): void {
  // It fails if the watcher has gone, and this process is about to end.
  attempt(() => writeSync(fileUseDescriptor, `${JSON.stringify(use)}\n`));
}

function note(target: unknown, access: Access): void {
  const path = pathOf(target);
  if (path === undefined || path.startsWith(bundleFolder) || seen.has(`${access} ${path}`)) return;
  seen.add(`${access} ${path}`);
  if (access === 'write' || access === 'remove') announce({ kind: access, path });
  else
    announce({ kind: 'read', before: inspect(path, access === 'read' ? 'content' : 'presence') });
}

function pathOf(target: unknown): string | undefined {
  if (target instanceof URL && target.protocol === 'file:') return fileURLToPath(target);
  return typeof target === 'string' ? resolve(target) : undefined;
}

function observe(holder: object, name: string, accesses: readonly Access[]): void {
  const original = Reflect.get(holder, name) as ((...args: unknown[]) => unknown) | undefined;
  if (original === undefined) return;
  const opensFile = /^open(?:Sync)?$/.test(name);
  const wrapped = (...args: unknown[]): unknown => {
    const [first = name === 'loadEnvFile' ? '.env' : undefined, second] = args;
    const flags = opensFile ? (second ?? 'r') : args.find(isObject)?.['flag'];
    if (flags !== undefined) note(first, accessOfFlags(first, flags));
    else for (const [i, access] of accesses.entries()) note([first, second][i], access);
    if (accesses[0] === 'read' && args.some(isRecursive))
      for (const path of pathsUnder(first)) note(path, 'read');
    return original(...args);
  };
  Reflect.set(holder, name, Object.setPrototypeOf(wrapped, original));
}

/** A file that need not be written counts as read, or an edit of it would pass for the run's own write. */
function accessOfFlags(target: unknown, flags: unknown): Access {
  const { O_WRONLY, O_TRUNC } = fs.constants;
  if (typeof flags === 'number') return flags & (O_WRONLY | O_TRUNC) ? 'write' : 'read';
  if (typeof flags !== 'string') return 'read';
  const mayKeep = /x|a.*\+/.test(flags) && existsSync(pathOf(target) ?? '');
  return flags.startsWith('r') || mayKeep ? 'read' : 'write';
}

const isRecursive = (options: unknown): boolean =>
  isObject(options) && options['recursive'] === true;

function pathsUnder(target: unknown): string[] {
  const folder = pathOf(target)!;
  // The call itself reports what is wrong with its path.
  const names = attempt(() => readdirSync(folder, { recursive: true })) ?? [];
  return names.map((name) => join(folder, String(name)));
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

/** A thread with flags of its own does not inherit this module. */
function observeThreads(): void {
  workerThreads.Worker = new Proxy(workerThreads.Worker, {
    construct(target, [file, options]: [string, WorkerOptions?], newTarget) {
      const execArgv = options?.execArgv && [ownFlag, ...options.execArgv];
      return Reflect.construct(target, [file, { ...options, execArgv }], newTarget) as object;
    },
  });
}

/** The user's code, and its children, must find the options as they would without --watch. */
function removeOwnOption(): void {
  process.execArgv = process.execArgv.filter((flag) => flag !== ownFlag);
  if (!workerThreads.isMainThread) return;
  const others = process.env['NODE_OPTIONS']!.replace(/^--require "(?:[^"\\]|\\.)*" /, '');
  if (others === '') delete process.env['NODE_OPTIONS'];
  else process.env['NODE_OPTIONS'] = others;
}

for (const [name, accesses] of Object.entries(accessesByFunction)) {
  observe(fs, name, accesses);
  observe(fs, `${name}Sync`, accesses);
  observe(fs.promises, name, accesses);
}
observe(fs.realpathSync, 'native', ['probe']);
observe(process, 'loadEnvFile', ['read']);
observeRequires();
observeThreads();
subscribe('bisim:adapter', (use) => announce(use as FileUse));
removeOwnOption();
