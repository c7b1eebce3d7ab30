/**
 * Stops the `pg` connections that the code opens itself. They are not redirected, because a module's
 * pool outlives the instances, and may be meant for a database with another schema.
 *
 * A call is attributed by its asynchronous context, so other tests of the process are not affected,
 * nor is a store that the binding has declared as `external`.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { currentHost, thread, type StoreHost } from '../runtime/storeHost.ts';
import { usageError } from './errors.ts';
import { interceptPg, type Address, type Interceptor } from './pgCalls.ts';
import { callerLine, refuse, type Refusal } from './refusal.ts';
import type { StatementCheck } from './statementCheck.ts';

interface Migration {
  readonly host: StoreHost;
  readonly check: StatementCheck | undefined;
}

/** Work outside any instance, such as a module's timer, in a thread that runs only this binding. */
class Background {
  error: Error | undefined;

  constructor(public latest: StoreHost) {}

  fail(error: Error): void {
    this.latest.fail((this.error ??= error));
  }
}

const migrations = new AsyncLocalStorage<Migration>();
const guarded = new WeakSet<StoreHost>();
/** The first call of an instance that had not asked for a scratch database by then. */
const earlyCalls = new WeakMap<StoreHost, Error>();
let background: Background | undefined;
let declaration: { readonly job: object | undefined } | undefined;

const codeAdvice =
  'Pass the code the pool from `await database.pool(runtime)` in `start`, in place of its own pg.Pool or pg.Client. For a pool that a module exports, see "An HTTP application" in docs/bisim/reference/postgres-clients.md. To use a second database on purpose, wrap its client in `runtime.interleave(client, { external: true })`.';
const schemaAdvice = 'Give the migrations the pool that `schema` receives, in place of a URL.';

function refusalOf({ host, port, database }: Address, outcome: string, next: string): Refusal {
  // `pg` takes the password of a malformed URL for a part of the address.
  const isPlain = /^[\w.-]+$/.test(database ?? '') && /^[\w.:/[\]-]+$/.test(host ?? '');
  const target = isPlain ? ` to ${database!} on ${host!}:${port!}` : '';
  return (line) =>
    usageError(
      `the code uses its own pg connection${target} at ${line}, not the pool of the scratch database; ${outcome}`,
      next,
    );
}

/** Whom to blame for a call outside any instance, or undefined if such calls are allowed. */
function outsideOwner(): Pick<StoreHost, 'fail'> | undefined {
  return [thread.closings?.getStore(), background].find(
    (owner) => owner !== undefined && guarded.has(owner.latest) && !owner.latest.hasExternalStore,
  );
}

const intercept: Interceptor = (address, text) => {
  const stop = (host: Pick<StoreHost, 'fail'>, next: string): Promise<never> =>
    refuse(host, refusalOf(address(), 'it was stopped', next));
  const migration = migrations.getStore();
  if (migration !== undefined) {
    const { host, check } = migration;
    if (check === undefined || address().database !== check.database)
      return stop(host, schemaAdvice);
    const refusal = check.refusalOf(text ?? '');
    return refusal && refuse(host, refusal);
  }
  const host = currentHost();
  if (host === undefined) {
    const copy = thread.idleCopies?.getStore();
    // A rejection might crash the command, and the copy that runs reports the same call.
    if (copy?.hasStore === true && copy.isLoaded) return new Promise(() => undefined);
    const owner = outsideOwner();
    return owner && stop(owner, codeAdvice);
  }
  const isDeclared = thread.job !== undefined && thread.job === declaration?.job;
  const isAboutToAsk = isDeclared && !host.isServingActions && !host.hasExternalStore;
  if (guarded.has(host) || isAboutToAsk) return stop(host, codeAdvice);
  if (!earlyCalls.has(host)) {
    const outcome = 'it came before `database.pool`, so it was not stopped';
    earlyCalls.set(host, refusalOf(address(), outcome, codeAdvice)(callerLine()));
  }
  return undefined;
};

/** Call this when a scratch database is declared. */
export function watchConnections(): void {
  if (declaration === undefined) interceptPg(intercept);
  declaration = { job: thread.job };
  const copy = thread.idleCopies?.getStore();
  if (copy !== undefined) copy.hasStore = true;
}

/** Stops the connections of an instance, for good. Throws if the run has already used one. */
export function guardInstance(host: StoreHost): void {
  guarded.add(host);
  const error = earlyCalls.get(host) ?? background?.error;
  if (error === undefined) return;
  host.fail(error);
  throw error;
}

/** A migration may connect to the scratch database by its name, since it is not scheduled anyway. */
export const guardMigration = <T>(migration: Migration, work: () => T): T =>
  migrations.run(migration, work);

export function guardBackground(host: StoreHost): void {
  if (thread.job !== undefined) (background ??= new Background(host)).latest = host;
}

/** Returns the first refusal, which may have come after the last instance. */
export function releaseBackground(): Error | undefined {
  const error = background?.error;
  background = undefined;
  return error;
}
