/**
 * The pool that the code gets. It is that of `pg`, with its limits, queue and events. Only the
 * clients differ: they pause around each statement, and run it in a `Session`.
 */
import type { EventEmitter } from 'node:events';
import pg from 'pg';
import type { StoreCall } from '../runtime/controller.ts';
import type { StoreDump, StoreHost } from '../runtime/storeHost.ts';
import { usageError } from './errors.ts';
import type { PoolOptions } from './options.ts';
import { adapterMark } from './pgCalls.ts';
import { refuse } from './refusal.ts';
import type { Session } from './sessions.ts';
import type { StatementCheck } from './statementCheck.ts';
import { withVirtualFunctions } from './virtualFunctions.ts';

/** The database of one instance. */
export interface PoolTarget {
  readonly host: StoreHost;
  /** Absent on PGlite, which has nothing else to change. */
  readonly check: StatementCheck | undefined;
  execute(session: Session, config: pg.QueryConfig, storeCall: StoreCall): Promise<unknown>;
  end(session: Session): Promise<void>;
  dump(listedBy: 'name'): Promise<StoreDump>;
}

type Callback = (error: unknown, ...values: unknown[]) => void;
type Request = Partial<pg.QueryConfig> & { callback?: Callback; submit?: unknown };

/** The declared methods of `pg` have many overloads, which one implementation serves. */
const BaseClient = pg.Client as unknown as new (
  config: object,
) => EventEmitter & pg.CustomTypesConfig;
const BasePool = pg.Pool as unknown as new (config: object) => EventEmitter & {
  connect(callback?: Callback): Promise<ScheduledClient> | undefined;
};

/** Accepts each form of the arguments of `query`. */
function toRequest({ host }: PoolTarget, [first, ...rest]: readonly unknown[]): Request {
  if (first === null || first === undefined)
    throw new TypeError('Client was passed a null or undefined query');
  const request: Request = typeof first === 'string' ? { text: first } : first;
  if (typeof request.submit === 'function') {
    const error = usageError(
      'bisim/postgres cannot schedule a cursor, a stream or COPY',
      'Read the rows with `query`, or with DECLARE and FETCH as statements.',
    );
    host.fail(error);
    throw error;
  }
  const callback = rest.findLast((each) => typeof each === 'function') as Callback | undefined;
  const values = typeof rest[0] === 'function' ? undefined : (rest[0] as unknown[] | undefined);
  // The `text` of a tagged template may be a getter of its class.
  const { text } = request;
  return {
    ...request,
    text,
    values: values ?? request.values,
    callback: callback ?? request.callback,
  } as Request;
}

/** Call this while the code's line is still on the stack. */
function rejectionOf({ host, check }: PoolTarget, request: Request): Promise<never> | undefined {
  const refusal = check?.refusalOf(String(request.text), request.values);
  return refusal && refuse(host, refusal);
}

/** Returns the promise, or else gives its result to the callback, whose exceptions are uncaught. */
function answer<T>(result: Promise<T>, callback: Callback | undefined): Promise<T> | undefined {
  if (callback === undefined) return result;
  result.then(
    (value) => process.nextTick(callback, null, value),
    (error: unknown) => process.nextTick(callback, error),
  );
  return undefined;
}

class ScheduledClient extends BaseClient {
  /** The pool discards a client for which this is false. */
  declare _queryable: boolean;
  /** Assigned by the pool. */
  declare release: (error?: unknown) => void;
  readonly #target: PoolTarget;
  readonly #session: Session = {};
  readonly #types: pg.CustomTypesConfig = { getTypeParser: this.getTypeParser.bind(this) };
  readonly #textByName = new Map<string, string | undefined>();
  /** Settles when the latest statement has. */
  #queue: Promise<unknown> = Promise.resolve();
  #closedBy: Error | undefined;

  constructor({ types, getTarget }: PoolOptions & { getTarget: () => PoolTarget }) {
    super({ types, stream: () => undefined });
    this.#target = getTarget();
  }

  connect(callback?: Callback): Promise<unknown> | undefined {
    return answer(Promise.resolve(this), callback);
  }

  query(...args: unknown[]): Promise<unknown> | undefined {
    const { host } = this.#target;
    const request = toRequest(this.#target, args);
    // oxlint-disable-next-line typescript/unbound-method -- it only marks a frame of the stack
    const site = host.captureSite(this.query);
    return answer(rejectionOf(this.#target, request) ?? this.run(request, site), request.callback);
  }

  end(callback?: Callback): Promise<void> | undefined {
    return answer(this.close(new Error('Client was closed and is not queryable')), callback);
  }

  ref(): void {}

  unref(): void {}

  run(request: Request, site: StoreCall['site']): Promise<unknown> {
    const result = this.#queue.then(() => this.#step(request, site));
    this.#queue = result.catch(() => undefined);
    return result;
  }

  /** Later statements throw `error`. */
  close(error: Error): Promise<void> {
    if (this.#closedBy !== undefined) return Promise.resolve();
    [this.#closedBy, this._queryable] = [error, false];
    return this.#target.end(this.#session).then(() => void this.emit('end'));
  }

  /** Lets new statements pass those of crashed calls. */
  forgetQueue(): void {
    this.#queue = Promise.resolve();
  }

  async #step(request: Request, site: StoreCall['site']): Promise<unknown> {
    this.#checkOpen();
    // Sessions share connections, so no statement stays prepared on one.
    const { name, callback: _, text = this.#textByName.get(name!) ?? '', ...options } = request;
    if (name !== undefined && (this.#textByName.get(name) ?? text) !== text)
      throw new Error(
        `Prepared statements must be unique - '${name}' was used for a different statement`,
      );
    if (name !== undefined) this.#textByName.set(name, text);
    const { values = [], types = this.#types } = options;
    const storeCall: StoreCall = {
      method: 'query',
      args: values?.length > 0 ? [text, values] : [text],
      site,
    };
    await this.#pause('before', storeCall);
    try {
      this.#checkOpen();
      const config = { ...options, text: withVirtualFunctions(text), types, query_timeout: 0 };
      const value = await this.#target.execute(this.#session, config, storeCall);
      storeCall.result = { value };
      return value;
    } catch (error) {
      storeCall.result = { error };
      throw error;
    } finally {
      await this.#pause('after', storeCall);
    }
  }

  /** A fault loses the connection: before the statement has reached the server, or before its reply. */
  async #pause(kind: 'before' | 'after', storeCall: StoreCall): Promise<void> {
    try {
      await this.#target.host.pause({ kind, storeCall });
    } catch (error) {
      const message = 'Connection terminated unexpectedly (injected by Bisim)';
      const fault = Object.assign(error as Error, { message, code: 'ECONNRESET' });
      await this.close(fault);
      // Without a listener the process would die, which is the same as a crash.
      if (this.listenerCount('error') > 0) this.emit('error', fault);
      throw fault;
    }
  }

  #checkOpen(): void {
    if (this.#closedBy !== undefined) throw this.#closedBy;
  }
}

export class ScheduledPool extends BasePool {
  readonly #target: PoolTarget;
  readonly #clients = new Set<ScheduledClient>();
  /** The clients that actions have taken and not released. */
  readonly #lent = new Set<ScheduledClient>();
  #crashes = 0;

  constructor(target: PoolTarget, options: PoolOptions) {
    // An idle timeout would be a timer that no action of the model fires.
    super({ ...options, idleTimeoutMillis: 0, Client: ScheduledClient, getTarget: () => target });
    this.#target = target;
    this.on('connect', (client: ScheduledClient) => this.#clients.add(client));
    this.on('release', (_error, client: ScheduledClient) => this.#lent.delete(client));
    this.on('error', () => undefined);
  }

  /** `pg` would run a waiting callback as part of the call that releases a client. */
  override connect(callback?: Callback): Promise<ScheduledClient> | undefined {
    const taken = this.#take();
    if (callback === undefined) return taken;
    return answer(taken, (error, client) =>
      callback(
        error ?? undefined,
        client,
        (client as ScheduledClient | undefined)?.release ?? (() => undefined),
      ),
    );
  }

  query(...args: unknown[]): Promise<unknown> | undefined {
    const { host } = this.#target;
    const request = toRequest(this.#target, args);
    // oxlint-disable-next-line typescript/unbound-method -- it only marks a frame of the stack
    const site = host.captureSite(this.query);
    const run = async (client: ScheduledClient): Promise<unknown> => {
      const value = await client.run(request, site).catch((error: unknown) => {
        client.release(error);
        throw error;
      });
      client.release();
      return value;
    };
    return answer(rejectionOf(this.#target, request) ?? this.#take().then(run), request.callback);
  }

  async dump(): Promise<StoreDump['state']> {
    return (await this.#target.dump('name')).state;
  }

  /** Takes back the clients of the calls that have died, so that a retry finds the pool as new. */
  crash(fault: Error): void {
    this.#crashes += 1;
    for (const client of this.#clients) client.forgetQueue();
    for (const client of this.#lent) {
      void client.close(fault);
      client.release(fault);
      client.release = () => undefined;
    }
  }

  async #take(): Promise<ScheduledClient> {
    const crashes = this.#crashes;
    const client = await super.connect()!;
    if (crashes !== this.#crashes) {
      client.release();
      return new Promise(() => undefined);
    }
    if (this.#target.host.isServingActions) this.#lent.add(client);
    return client;
  }
}

Reflect.set(ScheduledClient, adapterMark, true);
// Libraries recognize a pool or a client from another copy of `pg` by the name of its class.
Object.defineProperty(ScheduledPool, 'name', { value: 'BoundPool' });
Object.defineProperty(ScheduledClient, 'name', { value: 'Client' });
