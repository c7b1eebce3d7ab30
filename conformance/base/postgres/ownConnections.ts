/**
 * Decides which of the code's own PostgreSQL connections are stopped. They are not redirected, because a
 * module's pool outlives the instances, and may be meant for a database with another schema.
 *
 * A use is attributed by its asynchronous context, so other tests of the process are not affected,
 * nor is a binding without a scratch database:
 *
 * - `schema` may use the scratch database, since it is not scheduled anyway.
 * - An instance and `close` may not even connect.
 * - An import, and the work that it began, may connect, since `start` may yet wrap that client as
 *   `external`. Its statements are stopped, and get no answer, because a rejection might end the process.
 *   Those that may set up an external store are sent, and reported as a gap.
 * - The calls of an external store have none of these contexts.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { captureSite, traceOrigins, userLinesOf } from '../runtime/callSites.ts';
import { currentHost, thread, type StoreHost } from '../runtime/storeHost.ts';
import { collectReports, interceptChildren } from './confinement/children.ts';
import type { ChildTarget, Parent } from './confinement/children.ts';
import { LoadedCode } from './confinement/loadedCode.ts';
import { interceptAddOns } from './confinement/nativeClients.ts';
import { interceptSockets } from './confinement/sockets.ts';
import { connectionRefusal, migrationRefusal, targetText } from './confinement/use.ts';
import type { Interceptor, Use } from './confinement/use.ts';
import { interceptPg } from './pgCalls.ts';
import { callerLine, refuse } from './refusal.ts';
import type { StatementCheck } from './statementCheck.ts';

type Owner = Pick<StoreHost, 'fail'>;
type Answer = ReturnType<Interceptor>;

/** An instance that has asked for a scratch database, or a run of `schema`. */
interface Tenant extends Owner {
  readonly code: LoadedCode;
  target: ChildTarget | undefined;
}

export interface Migration extends Tenant {
  readonly check: StatementCheck | undefined;
}

const codeAdvice =
  'Pass the code the pool from `await database.pool(runtime)` in `start`, in place of its own pool or client. For a pool that a module exports, see "An HTTP application" in docs/bisim/reference/stores.md.';
const importAdvice =
  'Pass the code the pool from `await database.pool(runtime)`, and begin this work in `start` or `schema`, not when its module is imported.';
const schemaAdvice = 'Give the migrations the pool that `schema` receives, in place of a URL.';

const stop = (owner: Owner, use: Use): Promise<never> =>
  refuse(owner, connectionRefusal(use, codeAdvice), use.site);

function escapeError(use: Use): Error {
  const outcome = 'it came before `database.pool`, so it was not stopped';
  return connectionRefusal(use, codeAdvice, outcome)(callerLine(undefined, use.site));
}

function isSentBy(file: string, { site = {} }: Use): boolean {
  const [line = ''] = [captureSite(isSentBy), site].flatMap(userLinesOf);
  return line.startsWith(`${file}:`);
}

function createTenant(host: StoreHost, code: LoadedCode): Tenant {
  let hasFailed = false;
  const fail = (error: Error): void => {
    // A connection that nothing awaits may open when its instance has no call left to fail.
    if (!hasFailed && (thread.job !== undefined || !host.isServingActions)) code.fail(error);
    hasFailed = true;
    host.fail(error);
  };
  return { code, fail, target: undefined };
}

export class ConnectionGuard {
  readonly #imports = new AsyncLocalStorage<LoadedCode>();
  readonly #migrations = new AsyncLocalStorage<Migration>();
  /** The number of imports that are under way, or have a scratch database. */
  #trackedImports = 0;
  readonly #tenants = new WeakMap<StoreHost, Tenant>();
  /** The first use by an instance that had not asked for a scratch database by then. */
  readonly #earlyUses = new WeakMap<StoreHost, Error>();
  readonly #codeByJob = new WeakMap<object, LoadedCode>();
  readonly #codeByParent = new WeakMap<Parent, LoadedCode>();
  /** The code whose run is under way. */
  #running: LoadedCode | undefined;
  /** What external stores have used. A client sends queued statements in any context. */
  readonly #externalDatabases = new Set<string | undefined>();
  readonly #externalSockets = new WeakSet<object>();
  readonly #addOns = new Set<string>();
  /** Describes a use that may stem from a test file's own import of a binding. */
  #useBeforeRuns: string | undefined;
  #hasGuardedInstance = false;
  #isPrepared = false;

  constructor() {
    interceptSockets(this.#intercept);
    interceptChildren(() => this.#findParent());
    interceptAddOns(this.#intercept, (name) => this.#addOns.add(`the native add-on ${name}`));
  }

  /** Starts the watchers that are too costly for a thread without a scratch database. */
  prepare(): void {
    if (this.#isPrepared) return;
    this.#isPrepared = true;
    interceptPg(this.#intercept);
    // Many libraries send from a queue, where the stack has lost the code's line.
    traceOrigins(() =>
      Boolean(currentHost() ?? this.#imports.getStore() ?? this.#migrations.getStore()),
    );
  }

  /** Rejects as soon as a statement of the import is stopped. */
  async guardImport<T>(code: LoadedCode, load: () => Promise<T>): Promise<T> {
    if (thread.job !== undefined) this.#codeByJob.set(thread.job, code);
    this.#externalDatabases.clear();
    this.#trackedImports += 1;
    code.isLoading = true;
    const failed = new Promise<never>((_, reject) => (code.onFail = reject));
    try {
      return await Promise.race([failed, this.#imports.run(code, load)]);
    } finally {
      // The timers of an import that has failed are still running.
      code.isDeclared ||= code.error !== undefined;
      code.isLoading = false;
      if (code.isDeclared) thread.hasGuardedImport = true;
      else this.#trackedImports -= 1;
      // Tracking contexts slows down every promise of the thread.
      if (this.#trackedImports === 0) this.#imports.disable();
    }
  }

  /** Call this when a scratch database is declared. Returns the code that does so. */
  declare(): LoadedCode {
    this.prepare();
    const code = this.#imports.getStore() ?? this.#jobCode ?? new LoadedCode();
    code.isDeclared = true;
    return code;
  }

  /** Stops the connections of an instance, for good. Throws if the run has already used one. */
  guardInstance(host: StoreHost, code: LoadedCode): void {
    this.#hasGuardedInstance = true;
    code.addInstance(host);
    for (const addOn of this.#addOns) code.noteUnguarded(addOn);
    if (!code.isImportWatched && this.#useBeforeRuns !== undefined)
      code.noteUnguarded(this.#useBeforeRuns);
    if (!this.#tenants.has(host)) this.#tenants.set(host, createTenant(host, code));
    const error = this.#earlyUses.get(host) ?? code.escaped ?? code.error;
    if (error !== undefined) {
      host.fail(error);
      throw error;
    }
    // Only a run that opens a database is ended by `endRun`.
    this.#running = code;
  }

  /** Names the database for the children of a guarded instance. */
  setTarget(host: StoreHost, target: ChildTarget | undefined): void {
    this.#tenants.get(host)!.target = target;
  }

  guardMigration<T>(migration: Migration, work: () => Promise<T>): Promise<T> {
    let hasSucceeded = false;
    let hasFailed = false;
    const fail = (error: Error): void => {
      // Work that `schema` did not await can fail only the run.
      if (hasSucceeded) migration.code.fail(error);
      hasFailed = true;
      migration.fail(error);
    };
    const result = this.#migrations.run({ ...migration, fail }, work);
    return result.finally(() => (hasSucceeded = !hasFailed));
  }

  /** Runs `work` as if the import of `code` had begun it. */
  inBackgroundOf<T>(code: LoadedCode, work: () => T): T {
    return this.#imports.run(code, work);
  }

  /** Returns the first refusal, which may have come after the last instance. */
  endRun(code: LoadedCode): Error | undefined {
    collectReports((parent) => this.#codeByParent.get(parent) === code);
    if (this.#running === code) this.#running = undefined;
    return code.endRun();
  }

  get #jobCode(): LoadedCode | undefined {
    return thread.job && this.#codeByJob.get(thread.job);
  }

  /** Returns undefined if the instance may use any connection. */
  #tenantOf(host: StoreHost): Tenant | undefined {
    const known = this.#tenants.get(host);
    const code = this.#jobCode;
    const isAboutToAsk = code?.isDeclared && !host.isServingActions && !host.hasExternalStore;
    if (known !== undefined || !isAboutToAsk) return known;
    return createTenant(host, code);
  }

  /** Returns undefined outside `close`, and if that may use any connection. */
  #closingTenant(): Tenant | undefined {
    const closing = thread.closings?.getStore();
    if (closing === undefined || closing.latest.hasExternalStore) return undefined;
    const code = this.#tenants.get(closing.latest)?.code;
    return code && { code, fail: (error) => closing.fail(error), target: undefined };
  }

  readonly #intercept: Interceptor = (use) => {
    const migration = this.#migrations.getStore();
    if (migration !== undefined) {
      const refusal = migrationRefusal(use, migration.check, schemaAdvice);
      return refusal && refuse(migration, refusal, use.site);
    }
    const host = currentHost();
    if (host !== undefined) return this.#interceptInstance(host, use);
    if (this.#closingTenant() !== undefined) return stop(thread.closings!.getStore()!, use);
    const code = this.#imports.getStore();
    return code === undefined ? this.#interceptOther(use) : this.#interceptImport(code, use);
  };

  #interceptInstance(host: StoreHost, use: Use): Answer {
    // The body of an external store's transaction runs in the instance.
    if (host.hasExternalStore && use.socket && this.#externalSockets.has(use.socket))
      return undefined;
    if (this.#tenantOf(host) !== undefined) return stop(this.#tenants.get(host) ?? host, use);
    if (!this.#earlyUses.has(host)) this.#earlyUses.set(host, escapeError(use));
    return undefined;
  }

  #interceptImport(code: LoadedCode, use: Use): Answer {
    if (use.text === undefined) return undefined;
    const address = use.address();
    // `start` may use an external store before it asks for its pool.
    const mayBeExternal = code.hasExternalStore || code === this.#jobCode;
    if (mayBeExternal && this.#externalDatabases.has(address.database)) return undefined;
    if (code.admitAsExternal(address, (file) => isSentBy(file, use))) {
      const target = targetText({ database: address.database });
      code.noteUnguarded(
        `a connection${target} that an import used, perhaps for the external store`,
      );
      // A copy that a command only reads must not disturb the one that runs.
      const isIdle = thread.command !== undefined && code.isDeclared && !code.isLoading;
      return isIdle ? new Promise(() => undefined) : undefined;
    }
    if (!code.isGuarded) {
      code.escaped ??= escapeError(use);
      return undefined;
    }
    if (code.error === undefined)
      code.fail(connectionRefusal(use, importAdvice)(callerLine(undefined, use.site)));
    return new Promise(() => undefined);
  }

  /** The use is that of an external store, of another test, or of work that has lost its context. */
  #interceptOther(use: Use): Answer {
    const code = this.#running;
    if (code !== undefined && !code.hasExternalStore) {
      if (thread.job !== undefined) return stop(code, use);
      if (code.isServingActions && use.socket !== undefined)
        code.noteUnguarded(`a connection${targetText(use.address())} outside the binding's calls`);
      return undefined;
    }
    if (!this.#hasGuardedInstance && use.text !== undefined)
      this.#useBeforeRuns ??= `a connection${targetText(use.address())} that the test file or its imports used before the run`;
    this.#externalDatabases.add(use.address().database);
    if (use.socket !== undefined) this.#externalSockets.add(use.socket);
    return undefined;
  }

  #findTenant(): Tenant | undefined {
    const migration = this.#migrations.getStore();
    if (migration !== undefined) return migration;
    const host = currentHost();
    if (host !== undefined) return this.#tenantOf(host);
    const code = this.#imports.getStore();
    if (code?.isGuarded !== true) return this.#closingTenant();
    return { code, fail: (error) => code.fail(error), target: undefined };
  }

  #findParent(): Parent | undefined {
    const tenant = this.#findTenant();
    if (tenant === undefined) return undefined;
    const parent: Parent = { ...tenant, noteChild: (child) => tenant.code.noteUnguarded(child) };
    this.#codeByParent.set(parent, tenant.code);
    return parent;
  }
}

const globals = globalThis as Record<symbol, ConnectionGuard | undefined>;

/** All copies of the package share the guard of a thread. The first call installs it. */
export const connectionGuard = (): ConnectionGuard =>
  (globals[Symbol.for('bisim.connectionGuard')] ??= new ConnectionGuard());
