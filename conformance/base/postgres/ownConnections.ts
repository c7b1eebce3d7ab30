/**
 * Decides which of the code's own PostgreSQL connections are stopped. They are not redirected, because a
 * module's pool outlives the instances, and may be meant for a database with another schema.
 *
 * A use is attributed by its asynchronous context, so a binding without a scratch database is not affected:
 *
 * - An instance may not even connect, and `close` may send no statement.
 * - `schema` may use the scratch database, since it is not scheduled anyway, and may read others.
 * - An import, and the work that it began, may read. A write in the background gets no answer,
 *   because a rejection might end the process.
 * - The calls of an external store may do anything, and open their database to the background work and `close`.
 * - During a job's run, work without any of these contexts counts as that of an import.
 *
 * Invariant: The guard is installed before Bisim imports the code, and stays.
 */
import { AsyncLocalStorage, executionAsyncResource } from 'node:async_hooks';
import { traceOrigins } from '../runtime/callSites.ts';
import {
  isBegunByExternalStore,
  isExternalWork,
  trackExternalWork,
} from '../runtime/externalWork.ts';
import { interceptChildren, type ChildRequest, type Start } from '../runtime/interceptChildren.ts';
import { currentHost, sharedStores, thread, type StoreHost } from '../runtime/storeHost.ts';
import { isClosing } from '../runtime/storeScopes.ts';
import type { ChildRights, ChildTarget } from './confinement/childPlan.ts';
import { collectReports, confineChild, type Parent } from './confinement/children.ts';
import { commandsOf } from './confinement/commandLine.ts';
import { LoadedCode } from './confinement/loadedCode.ts';
import { interceptAddOns } from './confinement/nativeClients.ts';
import { interceptSockets } from './confinement/sockets.ts';
import { allowOnlyReads, allowScratch, connectionRefusal, targetText } from './confinement/use.ts';
import type { Address, Answer, Interceptor, Stop, Stopper, Use } from './confinement/use.ts';
import { usageError } from './errors.ts';
import { interceptPg } from './pgCalls.ts';
import { callerLine, refuse } from './refusal.ts';
import type { StatementCheck } from './statementCheck.ts';

type Owner = Pick<StoreHost, 'fail'>;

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
const undeclaredAdvice = `${importAdvice} If this binding has no scratch database, import no file that names \`scratchDatabase\`.`;
const schemaAdvice = 'Give the migrations the pool that `schema` receives, in place of a URL.';

/** Whether no code of the user has begun the running work. `imports` marks the work of that code's imports. */
export const isToolkitWork = (imports: AsyncLocalStorage<object>): boolean =>
  !imports.getStore() && !currentHost() && !isClosing() && !isBegunByExternalStore();

const noAnswer = (): Stop => ({ refusal: new Promise(() => undefined) });

const stopperOf =
  (owner: Owner, { site }: Use): Stopper =>
  (refusal) => ({ refusal: refuse(owner, refusal, site) });

/** A host has many names, so this goes by the port, with which the path of a Unix socket ends. */
const keyOf = ({ host = '', port, database = '' }: Address): string =>
  `${database}:${port ?? /\d*$/.exec(host)![0]}`;

const dropStatement =
  /^\s*drop database(?: if exists)? "?([\w.-]+)"?(?: (?:with )?\(force\))?;?\s*$/i;

/** The names of the databases that a child may drop, if it does nothing else. */
function namesForDropdb({ args }: ChildRequest): readonly string[] {
  const [command, other] = commandsOf(args);
  return command?.program === 'dropdb' && other === undefined ? command.words.slice(1) : [];
}

/** The timers of modules get a hook of their own, because a search soon exhausts the budget of one. */
function traceTimersOfModules(): void {
  const begunByTimers = new WeakSet<object>();
  traceOrigins((resource) => {
    const cause = executionAsyncResource();
    const isOfTimer = begunByTimers.has(cause) || 'refresh' in cause;
    if (!isOfTimer || currentHost() !== undefined) return false;
    begunByTimers.add(resource);
    return true;
  });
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
  readonly #codeByJob = new WeakMap<object, LoadedCode>();
  readonly #codeByParent = new WeakMap<Parent, LoadedCode>();
  /** What external stores have used. A client sends queued statements in any context. */
  readonly #externalDatabases = new Set<string>();
  readonly #externalSockets = new WeakSet<object>();
  readonly #addOns = new Set<string>();
  readonly #intercept: Interceptor = (use) => this.#decide(use);
  #isPrepared = false;

  constructor() {
    interceptAddOns(this.#intercept, (name) => this.#addOns.add(`the native add-on ${name}`));
    interceptSockets(this.#intercept);
    interceptChildren((request, start) => this.#launch(request, start));
  }

  /** Adds the watchers that are too costly for other code. Call this once a scratch database is in sight. */
  prepare(): void {
    if (this.#isPrepared) return;
    this.#isPrepared = true;
    trackExternalWork();
    interceptPg(this.#intercept);
    // Many libraries send from a queue, where the stack has lost the code's line.
    traceOrigins(() =>
      Boolean(currentHost() ?? this.#imports.getStore() ?? this.#migrations.getStore()),
    );
    traceTimersOfModules();
  }

  /** Rejects as soon as a statement of the import is stopped. */
  async guardImport<T>(code: LoadedCode, isConfig: boolean, load: () => Promise<T>): Promise<T> {
    // A job may read its config after its binding.
    if (thread.job !== undefined && !(isConfig && this.#jobCode)) {
      this.#codeByJob.set(thread.job, code);
      this.#externalDatabases.clear();
    }
    this.#trackedImports += 1;
    code.isLoading = true;
    const failed = new Promise<never>((_, reject) => (code.onFail = reject));
    try {
      return await Promise.race([failed, this.#imports.run(code, load)]);
    } finally {
      // The timers of an import that has failed are still running.
      code.isDeclared ||= code.error !== undefined;
      code.isLoading = false;
      if (!code.isDeclared) this.#trackedImports -= 1;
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

  /** Stops the connections of an instance, for good. Throws if the run has already had a refusal. */
  guardInstance(host: StoreHost, code: LoadedCode): void {
    code.addInstance(host);
    // The job may have loaded another module since.
    if (thread.job !== undefined) this.#codeByJob.set(thread.job, code);
    for (const addOn of this.#addOns) code.noteUnguarded(addOn);
    if (!this.#tenants.has(host)) this.#tenants.set(host, createTenant(host, code));
    if (code.error === undefined) return;
    host.fail(code.error);
    throw code.error;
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
    return code.endRun();
  }

  #launch(request: ChildRequest, start: Start): void {
    const tenant = this.#findTenant();
    if (tenant === undefined || namesForDropdb(request).some((name) => this.#mayDrop(name)))
      return void start();
    const { code } = tenant;
    const parent: Parent = { ...tenant, noteChild: (child) => code.noteUnguarded(child) };
    this.#codeByParent.set(parent, code);
    if (!code.isDeclared) sharedStores.add({ close: () => this.#endUndeclared(code) });
    confineChild(parent, request, start);
  }

  /** If the sources only name `scratchDatabase`, no database reports that a child of their import was stopped. */
  #endUndeclared(code: LoadedCode): Promise<void> {
    const error = code.isDeclared ? undefined : this.endRun(code);
    return error ? Promise.reject(usageError(error.message, undeclaredAdvice)) : Promise.resolve();
  }

  get hasScratchDatabase(): boolean {
    return this.#jobCode?.isDeclared === true;
  }

  get isRunningSchema(): boolean {
    return this.#migrations.getStore() !== undefined;
  }

  get #jobCode(): LoadedCode | undefined {
    return thread.job && this.#codeByJob.get(thread.job);
  }

  /** Returns undefined if the instance may use any connection. */
  #tenantOf(host: StoreHost): Tenant | undefined {
    const known = this.#tenants.get(host);
    // A starting instance is expected to ask for the scratch database of its code.
    return known ?? (this.hasScratchDatabase ? createTenant(host, this.#jobCode!) : undefined);
  }

  /** The tenant, if any, that is responsible for `close`, and for work that no call of the binding has begun. */
  #backgroundTenant(): Tenant | undefined {
    const code = this.#imports.getStore() ?? this.#jobCode;
    if (code?.isGuarded !== true) return undefined;
    const owner = thread.closings?.getStore() ?? code;
    return { code, fail: (error) => owner.fail(error), target: undefined };
  }

  /** `close` may drop the database of an external store, and must connect to another for that. */
  #mayDrop(name: string | undefined): boolean {
    return isClosing() && [...this.#externalDatabases].some((key) => key.split(':')[0] === name);
  }

  #decide(use: Use): Answer {
    const migration = this.#migrations.getStore();
    if (migration !== undefined) {
      const rights = { check: migration.check, mayRead: true };
      return allowScratch(use, rights, schemaAdvice, stopperOf(migration, use));
    }
    const host = currentHost();
    if (host !== undefined) return this.#interceptInstance(host, use);
    if (isExternalWork()) {
      this.#externalDatabases.add(keyOf(use.address()));
      if (use.socket !== undefined) this.#externalSockets.add(use.socket);
      return undefined;
    }
    const tenant = this.#backgroundTenant();
    return tenant && this.#interceptBackground(tenant, use);
  }

  #interceptInstance(host: StoreHost, use: Use): Answer {
    // The body of an external store's transaction runs in the instance.
    if (host.hasExternalStore && use.socket && this.#externalSockets.has(use.socket))
      return undefined;
    const tenant = this.#tenantOf(host);
    return tenant && stopperOf(tenant, use)(connectionRefusal(use, codeAdvice));
  }

  #isOfExternalStore({ address, socket }: Use): boolean {
    if (!this.#externalDatabases.has(keyOf(address()))) return false;
    if (socket !== undefined) this.#externalSockets.add(socket);
    return true;
  }

  #interceptBackground(tenant: Tenant, use: Use): Answer {
    const { code } = tenant;
    if (use.text === undefined || this.#isOfExternalStore(use)) return undefined;
    if (this.#mayDrop(dropStatement.exec(use.text)?.[1])) return undefined;
    // Even a query could pass on invented data, in a notification.
    if (isClosing()) return stopperOf(tenant, use)(connectionRefusal(use, codeAdvice));
    const connection = `a connection${targetText({ database: use.address().database })}`;
    // The code may act on what it has read.
    if (code.isServingActions) code.noteUnguarded(`${connection} outside the binding's calls`);
    const advice = code.isDeclared ? importAdvice : undeclaredAdvice;
    return allowOnlyReads(use, advice, (refusal) => {
      tenant.fail(refusal(callerLine(undefined, use.site)));
      return noAnswer();
    });
  }

  #findTenant(): (Tenant & ChildRights) | undefined {
    const migration = this.#migrations.getStore();
    if (migration !== undefined) return { ...migration, mayRead: true };
    const host = currentHost();
    if (host !== undefined) {
      const tenant = this.#tenantOf(host);
      return tenant && { ...tenant, mayRead: false };
    }
    if (isExternalWork() || isToolkitWork(this.#imports)) return undefined;
    const tenant = this.#backgroundTenant();
    return tenant && { ...tenant, mayRead: !isClosing() };
  }
}

const globals = globalThis as Record<symbol, ConnectionGuard | undefined>;

/** All copies of the package share the guard of a thread. */
export const connectionGuard = (): ConnectionGuard =>
  (globals[Symbol.for('bisim.connectionGuard')] ??= new ConnectionGuard());
