/**
 * Converts a thrown value into an error report: what failed, what to do next, and the category that
 * decides the exit code. The stack trace is shown only with --debug.
 */
import { resolve, sep } from 'node:path';
import { ValueError } from '../../tla/value/valueError.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { BindingError } from '../binding/binding.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { cacheFolder } from '../../base/cache/cache.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { ViolationError } from '../../base/errors/violationError.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import type { TaskError } from './runContext.ts';

const diskFullCodes = new Set(['ENOSPC', 'EDQUOT']);
const environmentCodes = new Set([
  'EACCES',
  'EPERM',
  'EROFS',
  'ENOTDIR',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'EIO',
]);

/** Whether the error is a mistake in the user's command, config, spec or binding. */
const isInputError = (error: unknown): boolean =>
  [UsageError, BindingError, SpecError, ValueError].some((type) => error instanceof type);

/**
 * Whether the error is one of ours that has advice. What the user's code throws may have fields of
 * the same names, which mean something else.
 */
const isDiagnosed = (error: unknown): error is { readonly next: string | undefined } =>
  isInputError(error) ||
  [EnvironmentError, GraphError, ModelUndecided].some((type) => error instanceof type);

/** In the result, `what` names the task, `next` is the hint, and `exit` is the category. */
export function taskError(taskName: string, error: unknown): TaskError {
  const { message, stack } = error instanceof Error ? error : new Error(String(error));
  const { diagnostic, problem } = (isDiagnosed(error) ? error : {}) as Pick<
    TaskError,
    'diagnostic' | 'problem'
  >;
  const details = {
    ...(diagnostic?.file !== undefined && { diagnostic }),
    ...(typeof problem === 'object' && { problem }),
    what: taskName,
    message,
    ...(stack === undefined ? {} : { stack: stackWithCauses(error) }),
  };
  const hint = hintFor(error);
  return { exit: exitCategory(error), ...details, ...(hint === undefined ? {} : { next: hint }) };
}

function exitCategory(error: unknown): TaskError['exit'] {
  const code = errnoCode(error);
  if (diskFullCodes.has(code) || environmentCodes.has(code)) return 'environment';
  if (error instanceof EnvironmentError) return 'environment';
  if (error instanceof ViolationError) return 'violation';
  if (error instanceof GraphError) return graphErrorCategory(error);
  return isInputError(error) ? 'usage' : 'inconclusive';
}

// A check of an empty graph would be vacuous, so it counts as a violation whatever the cause.
function graphErrorCategory({ code }: GraphError): TaskError['exit'] {
  if (code === 'no-edges' || code === 'no-states' || code === 'no-initial') return 'violation';
  return code === 'cut-short' || code === 'wrong-count' ? 'environment' : 'usage';
}

function errnoCode(error: unknown): string {
  for (let current = error; current instanceof Error; current = current.cause) {
    const { code } = current as NodeJS.ErrnoException;
    // Node reports ENOENT when it cannot create a folder on a read-only file system.
    if (code === 'ENOENT' && (current as NodeJS.ErrnoException).syscall === 'mkdir') return 'EROFS';
    if (typeof code === 'string' && /^E[A-Z]+$/.test(code)) return code;
  }
  return '';
}

function hintFor(error: unknown): string | undefined {
  const code = errnoCode(error);
  if (diskFullCodes.has(code))
    return 'Free space on the disk, or point BISIM_CACHE and TMPDIR elsewhere.';
  if (environmentCodes.has(code)) {
    return isCacheError(error)
      ? 'Point BISIM_CACHE to a folder that can be written, and run again.'
      : 'Make that file or folder accessible, and run again.';
  }
  return isDiagnosed(error) ? error.next : undefined;
}

/**
 * Whether the error is about the cache folder, its contents or an ancestor. In a container, the
 * user may have no home directory.
 */
function isCacheError(error: unknown): boolean {
  const folder = resolve(cacheFolder(process.env));
  for (let current = error; current instanceof Error; current = current.cause) {
    const { path } = current as NodeJS.ErrnoException;
    if (path === undefined) continue;
    return `${folder}${sep}`.startsWith(`${path}${sep}`) || path.startsWith(`${folder}${sep}`);
  }
  return false;
}

function stackWithCauses(error: unknown): string {
  const stacks: string[] = [];
  for (let current = error; current instanceof Error; current = current.cause)
    stacks.push(current.stack ?? current.message);
  return stacks.join('\ncaused by ');
}
