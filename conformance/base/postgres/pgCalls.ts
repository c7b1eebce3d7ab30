/**
 * Intercepts the pools and clients of every copy of `pg` in this thread, for what its sockets cannot show:
 * `pg.native`, a client on a WebSocket, and the caller of a statement that waits in a queue.
 * The prototypes are wrapped, which also covers objects that already exist.
 */
import { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import { attempt } from '../errors/attempt.ts';
import { wrapMethod } from '../runtime/wrapMethod.ts';
import type { Address, Interceptor } from './confinement/use.ts';

/** Marks the adapter's own clients and sockets, for every copy of this package. */
export const adapterMark: symbol = Symbol.for('bisim.postgresAdapter');

/** A socket that connected before it was watched does not show its database. */
export const clientAddresses: WeakMap<Socket, Address> = new WeakMap();

interface QueuedQuery {
  readonly text?: string;
  handleError(error: unknown, connection: unknown): void;
}

/** The fields of a pool, or those of a client. */
interface Internals extends Address {
  readonly Client?: new (options: unknown) => Address;
  readonly options?: unknown;
  readonly connection?: { readonly stream?: unknown };
  readonly _queryQueue?: QueuedQuery[];
  /** The name of `_queryQueue` in older versions. */
  readonly queryQueue?: QueuedQuery[];
}

/** Only a client resolves a connection string and the PG* variables. Creating one does not connect. */
function addressOf(target: Internals): Address {
  return (
    attempt(() => (target.Client === undefined ? target : new target.Client(target.options))) ?? {}
  );
}

function textOf(query: unknown): string {
  const text: unknown = typeof query === 'string' ? query : (query as QueuedQuery | null)?.text;
  return typeof text === 'string' ? text : '';
}

function wrapConnecting(prototype: object, name: string, intercept: Interceptor): void {
  wrapMethod<Internals>(prototype, name, (self, args, original) => {
    const isOurs = adapterMark in (self.Client ?? self);
    const text = name === 'query' ? textOf(args[0]) : undefined;
    if (isOurs) return original(...args);
    const use = { address: () => addressOf(self), text };
    const refusal = intercept(use)?.refusal;
    if (refusal === undefined) return original(...args);
    const callback = args.at(-1);
    if (typeof callback !== 'function') return refusal;
    const release = (): void => undefined;
    refusal.catch((error: unknown) => process.nextTick(callback, error, undefined, release));
    return undefined;
  });
}

/** `query` calls this method at once, for every form of its arguments, even if it was bound earlier. */
function wrapQueue(prototype: object, intercept: Interceptor): void {
  wrapMethod<Internals>(prototype, '_pulseQueryQueue', (self, _, pulse) => {
    const queue = adapterMark in self ? [] : (self._queryQueue ?? self.queryQueue ?? []);
    const latest = queue.at(-1);
    if (latest === undefined) return pulse();
    const socket = self.connection?.stream instanceof Socket ? self.connection.stream : undefined;
    if (socket !== undefined) clientAddresses.set(socket, self);
    const way = socket === undefined ? { isOpaque: true, socket: self } : {};
    const refusal = intercept({ address: () => self, text: textOf(latest), ...way })?.refusal;
    if (refusal !== undefined) {
      queue.pop();
      // A client that gets no answer is never released, and would keep the process alive.
      socket?.unref();
      refusal.catch((error: unknown) => {
        socket?.ref();
        latest.handleError(error, self.connection);
      });
    }
    // This sends the first statement of the queue, if the connection is free.
    return pulse();
  });
}

export function interceptPg(intercept: Interceptor): void {
  const seen = new WeakSet<object>();
  const visit = (prototype: unknown): void => {
    if (typeof prototype !== 'object' || prototype === null || seen.has(prototype)) return;
    seen.add(prototype);
    const has = (...names: string[]): boolean => names.every((n) => Object.hasOwn(prototype, n));
    const [isClient, isPool] = [has('_pulseQueryQueue'), has('_pulseQueue', 'newClient')];
    if (isClient) wrapQueue(prototype, intercept);
    if (isClient || isPool) wrapConnecting(prototype, 'connect', intercept);
    // It calls `connect`, but with a callback, which hides the line that awaits it.
    if (isPool) wrapConnecting(prototype, 'query', intercept);
    visit(Object.getPrototypeOf(prototype));
  };
  for (const module of Object.values(createRequire(import.meta.url).cache))
    if (typeof module?.exports === 'function') visit((module.exports as () => void).prototype);
  // The constructor of every emitter calls `init`, which reveals a copy that is bundled or loaded later.
  wrapMethod<object>(EventEmitter, 'init', (emitter, args, init) => {
    visit(Object.getPrototypeOf(emitter));
    return init(...args);
  });
}
