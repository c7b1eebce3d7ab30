/**
 * A search invents thousands of events, of which no real server may hear. So once an instance of a
 * deterministic binding has started in a thread of Bisim, that thread sends only to:
 *
 * - the scratch store;
 * - the servers that listen in the thread;
 * - those in the binding's `servers`;
 * - those to which the calls of an external store send.
 *
 * A binding also resets and observes an external store without the wrapper. It may therefore send
 * anywhere before its first action, and outside actions to the same servers afterwards.
 *
 * Invariant: a send that was stopped ends the run with an error, even if the code swallows it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { UsageError } from '../errors/usageError.ts';
import { connectionGuard } from '../postgres/ownConnections.ts';
import { adapterMark } from '../postgres/pgCalls.ts';
import { callerLine } from '../postgres/refusal.ts';
import { mayWrapExternalStore } from './scratchImport.ts';
import { traceOrigins } from '../runtime/callSites.ts';
import { isExternalWork, trackExternalWork } from '../runtime/externalWork.ts';
import type { SocketAddress } from '../runtime/socketAddress.ts';
import { commandScope, currentHost } from '../runtime/storeHost.ts';
import { watchSends, type Send, type SendWatcher } from '../runtime/watchSends.ts';

/** What the guard needs of an instance's runtime. */
interface Sender {
  readonly hasExternalStore: boolean;
  readonly isOpeningStore: boolean;
  readonly hasBegunAction: boolean;
  /** Whether the latest call of the binding is that of an action. */
  readonly isInAction: boolean;
  fail(error: Error): void;
}

/** The instances of one binding, since it was loaded. */
interface Run {
  readonly declared: readonly SocketAddress[];
  latest: Sender;
  hasBegunAction: boolean;
  /** What `start` has sent before it was known to wrap an external store. */
  unconfirmed: Error | undefined;
}

const ownMachine = /^(localhost|127(\.\d+){3}|::1?|0\.0\.0\.0|)$/;

function hostKey(host = ''): string {
  const bare = host
    .replaceAll(/^\[|]$/g, '')
    .replace(/^::ffff:/, '')
    .toLowerCase();
  return ownMachine.test(bare) ? 'localhost' : bare;
}

const keyOf = ({ host, port }: SocketAddress): string =>
  port === undefined ? String(host) : `${hostKey(host)}:${port}`;

function parseServer(server: string): SocketAddress {
  if (/^[/\\]/.test(server)) return { host: server };
  const url = /:\/\//.test(server) ? server : `tcp://${server}`;
  if (typeof server !== 'string' || !URL.canParse(url))
    throw new UsageError(
      'servers',
      'an entry of `deterministic.servers` is no address',
      "Write 'localhost:6379', a host without a port, a URL, or the path of a Unix socket.",
    );
  const { hostname, port } = new URL(url);
  return { host: hostname, port: port === '' ? undefined : Number(port) };
}

const covers = (declared: SocketAddress, { host, port }: SocketAddress): boolean =>
  hostKey(declared.host) === hostKey(host) &&
  (declared.port === undefined || declared.port === Number(port));

function sendError(send: Send, outcome: string): UsageError {
  const server = keyOf(send);
  return new UsageError(
    'connection',
    `the code sends to ${server} at ${callerLine(undefined, send.site)}, which the binding does not declare; ${outcome}`,
    `Replace that client by an object with async methods. If that server exists only for this test, wrap the client in \`runtime.interleave(client, { external: true })\` before you use it, or set \`deterministic: { servers: ['${server}'] }\`.`,
  );
}

/** A client may send from a queue, where the stack has lost the code's line. Tracing that is slow. */
const tracedResourcesMax = 1_000;

function traceInstances(): void {
  traceOrigins(() => currentHost() !== undefined, tracedResourcesMax);
}

class SendGuard implements SendWatcher {
  #run: Run | undefined;
  #stopped: Error | undefined;
  #bindingFile = '';
  readonly #ownServers = new Set<string>();
  readonly #storeServers = new Set<string>();
  readonly #setUpServers = new Set<string>();
  readonly #imports = new AsyncLocalStorage<object>();
  /** The import after which no instance has started yet. */
  #openImport: object | undefined;

  /** A thread may load another binding, or a mutant, while the timers of an earlier one still run. */
  load<T>(bindingFile: string, work: () => T): T {
    this.#bindingFile = bindingFile;
    if (this.#run === undefined) return work();
    return this.#imports.run((this.#openImport = {}), work);
  }

  /** An instance is about to start. One that is not deterministic has no `sender`, and ends the guard. */
  begin(sender: Sender | undefined, servers: readonly string[]): void {
    const earlier = this.#openImport === undefined ? this.#run : undefined;
    this.#openImport = undefined;
    if (this.#run === undefined && sender !== undefined) traceInstances();
    this.#run = sender && {
      declared: earlier?.declared ?? servers.map(parseServer),
      latest: sender,
      hasBegunAction: earlier !== undefined && hasBegunAction(earlier),
      unconfirmed: undefined,
    };
  }

  /** Throws unless what `start` has sent was for an external store. */
  confirmStart(): void {
    if (this.#run?.unconfirmed === undefined || this.#run.latest.hasExternalStore) return;
    this.#setUpServers.clear();
    throw this.#run.unconfirmed;
  }

  /** Throws once for the sends that were stopped since the last call. */
  throwIfStopped(): void {
    const stopped = this.#stopped;
    this.#stopped = undefined;
    if (stopped !== undefined) throw stopped;
  }

  onListening(address: SocketAddress, server: NodeJS.EventEmitter): void {
    this.#ownServers.add(keyOf(address));
    server.once('close', () => this.#ownServers.delete(keyOf(address)));
  }

  judge(send: Send): Error | undefined {
    const run = this.#run;
    if (run === undefined || this.#allows(run, send)) return undefined;
    const error = sendError(send, 'it was stopped');
    this.#stopped ??= error;
    run.latest.fail(error);
    currentHost()?.fail(error);
    return error;
  }

  #allows(run: Run, send: Send): boolean {
    const key = keyOf(send);
    const { latest, declared } = run;
    if (isExternalWork() || adapterMark in (send.socket ?? {})) this.#storeServers.add(key);
    if (this.#storeServers.has(key) || this.#ownServers.has(key)) return true;
    if (declared.some((each) => covers(each, send))) return true;
    if (this.#openImport !== undefined && this.#imports.getStore() === this.#openImport)
      return true;
    // The guard of databases knows more about a connection, once it has seen its first message.
    if (send.isOpening === true && connectionGuard().hasScratchDatabase) return true;
    if (hasBegunAction(run))
      return this.#setUpServers.has(key) && !(latest.isInAction && currentHost() !== undefined);
    // `schema` runs once, and has no invented data.
    if (latest.isOpeningStore) return true;
    if (!latest.hasExternalStore && !mayWrapExternalStore(this.#bindingFile)) return false;
    run.unconfirmed ??= sendError(send, 'it was sent once');
    this.#setUpServers.add(key);
    return true;
  }
}

const hasBegunAction = (run: Run): boolean => run.hasBegunAction || run.latest.hasBegunAction;

/** Undefined until a thread of Bisim loads a binding. A test runner's thread is never guarded. */
export let sendGuard: SendGuard | undefined;

/** Runs the import of a binding. Its own sends are real, but they hold no invented data. */
export function loadWithSendGuard<T>(bindingFile: string, load: () => T): T {
  if (commandScope() === undefined) return load();
  if (sendGuard === undefined) {
    trackExternalWork();
    watchSends((sendGuard = new SendGuard()));
    const original = globalThis.fetch;
    globalThis.fetch = (...args) => {
      if (currentHost() !== undefined) traceInstances();
      return original(...args);
    };
  }
  return sendGuard.load(bindingFile, load);
}
