/**
 * Converts a thrown value into an error report: what failed, what to do next, and the category that
 * decides the exit code. The stack trace is shown only with --debug.
 */
import { resolve, sep } from 'node:path';
import { BindingError } from '../binding/binding.ts';
import { GraphError } from '../graph/graphError.ts';
import { cacheFolder } from '../sources/cache.ts';
import { UsageError } from '../sources/usageError.ts';
import { EnvironmentError } from '../tlc/environmentError.ts';
import { ModelUndecided } from './modelUndecided.ts';
import type { TaskError } from './runContext.ts';

const fullDisk = new Set(['ENOSPC', 'EDQUOT']);
const machine = new Set([
  'EACCES',
  'EPERM',
  'EROFS',
  'ENOTDIR',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'EIO',
]);

export function taskError(what: string, error: unknown): TaskError {
  const { message, stack } = error instanceof Error ? error : new Error(String(error));
  const shown = { what, message, ...(stack === undefined ? {} : { stack: withCauses(error) }) };
  const next = nextOf(error);
  return { exit: exitOf(error), ...shown, ...(next === undefined ? {} : { next }) };
}

function exitOf(error: unknown): TaskError['exit'] {
  const code = codeOf(error);
  if (fullDisk.has(code) || machine.has(code)) return 'environment';
  if (error instanceof EnvironmentError) return 'environment';
  if (error instanceof UsageError || error instanceof BindingError) return 'usage';
  if (error instanceof GraphError) return graphExit(error);
  if (error instanceof ModelUndecided) return 'inconclusive';
  return nextOf(error) === undefined ? 'inconclusive' : 'usage';
}

// A check of an empty graph would be vacuous, so it counts as a violation whatever the cause.
function graphExit({ code }: GraphError): TaskError['exit'] {
  if (code === 'no-edges' || code === 'no-states' || code === 'no-initial') return 'violation';
  return code === 'cut-short' || code === 'wrong-count' ? 'environment' : 'usage';
}

function codeOf(error: unknown): string {
  for (let at = error; at instanceof Error; at = at.cause) {
    const { code } = at as NodeJS.ErrnoException;
    // Node reports ENOENT when it cannot create a folder on a read-only file system.
    if (code === 'ENOENT' && (at as NodeJS.ErrnoException).syscall === 'mkdir') return 'EROFS';
    if (typeof code === 'string' && /^E[A-Z]+$/.test(code)) return code;
  }
  return '';
}

function nextOf(error: unknown): string | undefined {
  const code = codeOf(error);
  if (fullDisk.has(code))
    return 'Free space on the disk, or point BISIM_CACHE and TMPDIR elsewhere.';
  if (machine.has(code)) {
    return isOfCache(error)
      ? 'Point BISIM_CACHE to a folder that can be written, and run again.'
      : 'Make that file or folder accessible, and run again.';
  }
  const { next } = error as { next?: unknown };
  return typeof next === 'string' ? next : undefined;
}

/**
 * Whether the error is about the cache folder, its contents or an ancestor. In a container, the
 * user may have no home directory.
 */
function isOfCache(error: unknown): boolean {
  const folder = resolve(cacheFolder(process.env));
  for (let at = error; at instanceof Error; at = at.cause) {
    const { path } = at as NodeJS.ErrnoException;
    if (path === undefined) continue;
    return `${folder}${sep}`.startsWith(`${path}${sep}`) || path.startsWith(`${folder}${sep}`);
  }
  return false;
}

function withCauses(error: unknown): string {
  const stacks: string[] = [];
  for (let at = error; at instanceof Error; at = at.cause) stacks.push(at.stack ?? at.message);
  return stacks.join('\ncaused by ');
}

/**
 * Formats the message and the hint, for callers that cannot report an exit code or a stack trace.
 */
export function errorText(error: unknown): string {
  const { message, next } = taskError('', error);
  return next === undefined ? message : `${message}\n${next}`;
}
