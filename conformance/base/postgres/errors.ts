/** The errors that end a run without a verdict. None has a `cause`, which could hold a password. */
import { EnvironmentError } from '../errors/environmentError.ts';
import { UsageError } from '../errors/usageError.ts';
import { storeHostKey, type StoreHost } from '../runtime/storeHost.ts';
import { withoutPasswords } from '../text/withoutPasswords.ts';

export const usageError = (message: string, next: string): UsageError =>
  new UsageError('database', message, next);

export const environmentError = (message: string, next: string): EnvironmentError =>
  new EnvironmentError('database', message, next);

export const isAdapterError = (error: unknown): error is UsageError | EnvironmentError =>
  error instanceof UsageError || error instanceof EnvironmentError;

/** A failed connection to a name with several addresses has a code, but no message. */
export function messageOf(error: unknown): string {
  // oxlint-disable-next-line typescript/no-useless-default-assignment -- anything may have been thrown
  const { message = '', code = String(error) } = Object(error) as NodeJS.ErrnoException;
  return message === '' ? code : withoutPasswords(message);
}

/** The error for a statement of the adapter itself that failed. */
export function toAdapterError(error: unknown): Error {
  if (isAdapterError(error)) return error;
  return environmentError(
    `the scratch database failed: ${messageOf(error)}`,
    (error as NodeJS.ErrnoException).code === '42501'
      ? 'The user in `url` must own the tables and their schemas, or inherit the role that does.'
      : 'Check that the server is running, and that the code drops no table and ends no session.',
  );
}

/** The host behind the runtime that the user has passed to `method` of an adapter. */
export function hostOf(runtime: unknown, method: string): StoreHost {
  const host = Reflect.get(Object(runtime) as object, storeHostKey) as StoreHost | undefined;
  if (host !== undefined) return host;
  throw usageError(
    'a scratch database needs the runtime of a deterministic binding',
    `Set \`deterministic: true\` in the binding, and pass \`${method}\` the runtime that \`start\` receives.`,
  );
}

/** Imports an optional peer. */
export async function importPeer<T>(
  name: string,
  load: () => Promise<T>,
  next: string,
): Promise<T> {
  try {
    return await load();
  } catch (error) {
    if (!String((error as NodeJS.ErrnoException).code).endsWith('MODULE_NOT_FOUND')) throw error;
    throw environmentError(
      `bisim/postgres needs the package ${name}, which is not installed`,
      next,
    );
  }
}
