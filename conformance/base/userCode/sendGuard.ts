/**
 * A search invents thousands of events, of which no real server may hear. So once an instance of a
 * deterministic binding has started in a thread of Bisim, that thread sends only to:
 *
 * - the scratch store;
 * - the servers that listen in the thread;
 * - those in the binding's `servers`;
 * - an external store, on the connections that its calls use.
 *
 * A binding also resets and observes an external store without the wrapper. It may therefore send
 * anywhere before its first action. Afterwards, `start` and `observe` may reach those servers and the
 * store's. Nothing else may, because the application may use the same server.
 *
 * What a child process sends cannot be seen, so starting one, or giving it input, counts as a send to a
 * server named `process:curl`. Starting a thread is a send to `thread`. An import and `start` may start any,
 * and all calls of the binding but its actions may repeat their command lines. Their threads load `threadGuard.ts`.
 *
 * Invariant: a send that was stopped ends the run with an error, even if the code swallows it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { Socket } from 'node:net';
import {
  BroadcastChannel,
  receiveMessageOnPort,
  setEnvironmentData,
  threadId,
} from 'node:worker_threads';
import { attempt } from '../errors/attempt.ts';
import { UsageError } from '../errors/usageError.ts';
import { resolveWorkerPath } from '../installation/bundle.ts';
import { interceptAddOns } from '../postgres/confinement/nativeClients.ts';
import type { Answer, Use } from '../postgres/confinement/use.ts';
import { connectionGuard, isToolkitWork } from '../postgres/ownConnections.ts';
import { adapterMark, interceptPg } from '../postgres/pgCalls.ts';
import { callerLine } from '../postgres/refusal.ts';
import { captureSite, traceOrigins } from '../runtime/callSites.ts';
import {
  isBegunByExternalStore,
  isExternalWork,
  trackExternalWork,
} from '../runtime/externalWork.ts';
import { interceptChildren, type ChildRequest, type Start } from '../runtime/interceptChildren.ts';
import { refuseRealTimeHelpers } from '../runtime/realTimeHelpers.ts';
import { nextTurn, realTimers } from '../runtime/realTimers.ts';
import { covers, isChild, parseServer, serverName } from '../runtime/serverNames.ts';
import type { SocketAddress } from '../runtime/socketAddress.ts';
import { commandScope, currentHost } from '../runtime/storeHost.ts';
import { isClosing } from '../runtime/storeScopes.ts';
import type { SubjectRuntime } from '../runtime/subjectRuntime.ts';
import { watchChild, watchSends, type Send, type SendWatcher } from '../runtime/watchSends.ts';
import { childSends } from './childSends.ts';
import { loaderFlags } from './nodeOptions.ts';
import { mayWrapExternalStore } from './scratchImport.ts';
import type { ThreadOrder, ThreadReport } from './threadGuard.ts';

/** The instances of one binding, since it was loaded. */
interface Run {
  readonly declared: readonly SocketAddress[];
  latest: SubjectRuntime;
  hasBegunAction: boolean;
  /** What `start` has sent before it was known to wrap an external store. */
  unconfirmed: Error | undefined;
}

/** The code `background-send` is for work that no instance has begun, such as a module's timer. */
function sendError({ declared }: Run, sends: readonly Send[], outcome: string): UsageError {
  const send = sends[0]!;
  const server = serverName(send);
  const servers = new Set([...declared, ...sends].map(serverName));
  const isBackground = currentHost() === undefined;
  const remedy = isBackground
    ? 'Keep that client from connecting in this test, or end it without a last message, with `disconnect` or `destroy` in place of `quit`.'
    : 'Replace that client by an object with async methods.';
  const declaration = `set \`deterministic: { servers: ['${[...servers].join("', '")}'] }\``;
  return new UsageError(
    isBackground ? 'background-send' : 'send',
    `the code ${isChild(server) && !send.socket ? 'starts' : 'sends to'} ${server} at ${callerLine(undefined, send.site)}, which the binding does not declare; ${outcome}`,
    isChild(server)
      ? `Bisim cannot see what a child sends, so replace it by a fake. If it reaches nothing real, ${declaration}.`
      : `${remedy} If that server exists only for this test, wrap the client in \`runtime.interleave(client, { external: true })\` before you use it, or ${declaration}.`,
  );
}

function threadError({ line, ...address }: ThreadReport): UsageError {
  const server = serverName(address);
  return new UsageError(
    'send',
    `the code ${isChild(server) ? 'uses' : 'sends to'} ${server} in the thread started at ${line}, which the binding does not declare; it was stopped`,
    `Replace that thread by a fake, or give the logger no transport. If it reaches nothing real, add '${server}' to \`deterministic.servers\`, or 'thread' if that name varies.`,
  );
}

/** The guard of databases confines these to the scratch database, and reports them as a gap. */
const databaseChild = /^process:(psql|pg_\w+|createdb|dropdb)$/;

const unconfinedSends = (args: readonly string[]): Send[] =>
  childSends(args).filter(
    ({ host }) => !(connectionGuard().hasScratchDatabase && databaseChild.test(host!)),
  );

/** An action may import a module, which then starts a logger's thread, or needs a compiler's helper. */
const isLoadingModule = (): boolean =>
  /node:internal\/modules\/|[\\/]jiti[\\/]/.test(String(captureSite(isLoadingModule).stack));

/** Whether the instance is in `start` or `observe`, or in another call that only looks at it. */
const isSettingUp = (host: SubjectRuntime): boolean => !host.isInAction && !host.hasBegunStop;

const threadServersBytes = 65_536;

const settleMsMax = 2_000;
const settlePollMs = 10;

/** A client may send from a queue, where the stack has lost the code's line. Tracing that is slow. */
const tracedResourcesMax = 1_000;

function traceInstances(): void {
  traceOrigins(() => currentHost() !== undefined, tracedResourcesMax);
}

class SendGuard implements SendWatcher {
  #run: Run | undefined;
  #stopped: Error | undefined;
  #bindingFile = '';
  readonly #ownServers = new Map<string, SocketAddress>();
  readonly #scratchServers = new Set<string>();
  readonly #storeSockets = new WeakSet<object>();
  /** Those that are open to `start` and `observe`. */
  readonly #setUpServers = new Set<string>();
  /** For a connection that such a call has used: whether the call may still be waiting for it. */
  readonly #setUpSockets = new WeakMap<object, () => boolean>();
  readonly #setUpCommandLines = new Set<string>();
  /** Between an import and its first instance: what each socket had read when it last sent. */
  #unanswered: Map<Socket, number> | undefined;
  readonly #imports = new AsyncLocalStorage<object>();
  /** The import after which no instance has started yet. */
  #openImport: object | undefined;
  /** For the threads of the latest import and its instances. */
  #threadServers: Uint8Array = new Uint8Array();
  readonly #threadReports = new BroadcastChannel(`bisim.sends.${threadId}`).unref();

  constructor() {
    this.#threadReports.addEventListener('message', (event) =>
      this.#noteReport((event as MessageEvent).data as ThreadReport),
    );
  }

  /** A thread may load another binding, or a mutant, while the timers of an earlier one still run. */
  load<T>(bindingFile: string, work: () => T): T {
    this.#bindingFile = bindingFile;
    this.#unanswered = new Map();
    this.#scratchServers.clear();
    this.#threadServers = new Uint8Array(new SharedArrayBuffer(threadServersBytes));
    return this.#imports.run((this.#openImport = {}), work);
  }

  /** Lets the clients that the import has created finish their handshakes, which hold no invented data. */
  async settle(): Promise<void> {
    const isWaiting = ([socket, bytesRead]: [Socket, number]): boolean =>
      !socket.destroyed && (socket.connecting || socket.bytesRead === bytesRead);
    await nextTurn();
    for (let ms = 0; ms < settleMsMax && this.#unanswered?.size; ms += settlePollMs) {
      await new Promise((resolve) => realTimers.setTimeout(resolve, settlePollMs));
      if (![...(this.#unanswered ?? [])].some(isWaiting)) return;
    }
  }

  get isAfterImport(): boolean {
    return this.#unanswered !== undefined;
  }

  /** An instance is about to start. One that is not deterministic has no `sender`, and ends the guard. */
  begin(sender: SubjectRuntime | undefined, servers: readonly string[]): void {
    const earlier = this.#openImport === undefined ? this.#run : undefined;
    this.#openImport = undefined;
    this.#unanswered = undefined;
    if (this.#run === undefined && sender !== undefined) traceInstances();
    this.#run = sender && {
      declared: earlier?.declared ?? servers.map(parseServer),
      latest: sender,
      hasBegunAction: earlier !== undefined && hasBegunAction(earlier),
      unconfirmed: undefined,
    };
    if (this.#run === undefined || earlier !== undefined) return;
    const allowed = [...this.#run.declared, ...this.#ownServers.values()];
    const bytes = Buffer.from(JSON.stringify(allowed));
    // The first byte tells a thread that the others are there.
    this.#threadServers.set(bytes.subarray(1), 1);
    Atomics.store(this.#threadServers, 0, bytes[0]!);
  }

  /** Throws if a send was stopped, or if what `start` has sent was not for an external store. */
  confirmStart(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
    if (this.#run?.unconfirmed === undefined || this.#run.latest.hasExternalStore) return;
    this.#setUpServers.clear();
    throw this.#run.unconfirmed;
  }

  /** The first send that was stopped since the last call of `throwIfStopped`. */
  get stopped(): Error | undefined {
    // A report may not have been delivered yet.
    const report = receiveMessageOnPort(this.#threadReports as never);
    if (report !== undefined) this.#noteReport(report.message as ThreadReport);
    return this.#stopped;
  }

  throwIfStopped(): void {
    const { stopped } = this;
    this.#stopped = undefined;
    if (stopped !== undefined) throw stopped;
  }

  #noteReport(report: ThreadReport): void {
    this.#stopped ??= threadError(report);
    this.#run?.latest.fail(this.#stopped);
  }

  /** Whether the target of a `fetch` is a declared server, or one of this thread. */
  isOpen(target: string | URL | Request): boolean {
    const address = attempt(() =>
      parseServer(target instanceof Request ? target.url : String(target)),
    );
    if (address === undefined) return false;
    const isDeclared = this.#run?.declared.some((each) => covers(each, address)) === true;
    return isDeclared || this.#ownServers.has(serverName(address));
  }

  onListening(address: SocketAddress, server: NodeJS.EventEmitter): void {
    this.#ownServers.set(serverName(address), address);
    server.once('close', () => this.#ownServers.delete(serverName(address)));
  }

  judge(send: Send): Error | undefined {
    const { socket, isOpening } = send;
    if (socket instanceof Socket) this.#unanswered?.set(socket, isOpening ? -1 : socket.bytesRead);
    return this.#judgeAll([send]);
  }

  #judgeAll(sends: readonly Send[]): Error | undefined {
    const run = this.#run;
    const refused = sends.filter((send) => run !== undefined && !this.#allows(run, send));
    if (run === undefined || refused.length === 0) return undefined;
    const error = sendError(run, refused, 'it was stopped');
    this.#stopped ??= error;
    run.latest.fail(error);
    currentHost()?.fail(error);
    return error;
  }

  /** Beside a scratch database, the guard of databases judges the native clients of PostgreSQL. */
  judgeNative({ address, socket, isOpaque }: Use): Answer {
    if (isOpaque !== true || connectionGuard().hasScratchDatabase) return undefined;
    const { host, port } = address();
    const error = this.judge({ host, port, socket: socket! });
    return error && { refusal: Promise.reject(error) };
  }

  /** Throws to stop the child. */
  launch({ args }: ChildRequest, start: Start): void {
    const isSchema = connectionGuard().isRunningSchema;
    if (isToolkitWork(this.#imports) && !isSchema) return void start();
    const isSetUp = isSchema || this.#isImporting || isLoadingModule();
    const host = currentHost() as SubjectRuntime | undefined;
    const line = args.join('\0');
    const isStarting = host === this.#run?.latest && !host?.hasBegunAction;
    if (isStarting || isSetUp) this.#setUpCommandLines.add(line);
    else {
      const mayRepeat = args.length > 0 && (host === undefined ? isClosing() : !host.isInAction);
      const isRepeated = mayRepeat && this.#setUpCommandLines.has(line);
      const error = this.#judgeAll(isRepeated ? [] : unconfinedSends(args));
      if (error !== undefined) throw error;
    }
    // A thread that an external store starts is a part of it, unless a module such as a logger does so.
    const isGuardedThread = args.length === 0 && (isSetUp || !isExternalWork());
    const child = start(isGuardedThread ? this.#guardedThread() : undefined);
    watchChild(this, child, unconfinedSends(args));
  }

  #guardedThread(): Parameters<Start>[0] {
    // A thread that evaluates a string ignores `--import`.
    const flags = ['--require', resolveWorkerPath('./threadGuard.js', import.meta.url)];
    const order: ThreadOrder = {
      servers: this.#threadServers,
      channel: this.#threadReports.name,
      flags,
      line: callerLine(),
    };
    setEnvironmentData('bisim.threadOrder', order);
    return { args: flags, defaultFlags: loaderFlags() };
  }

  get #isImporting(): boolean {
    return this.#openImport !== undefined && this.#imports.getStore() === this.#openImport;
  }

  #allows(run: Run, send: Send): boolean {
    const { socket = {}, isOpening = false } = send;
    const { latest, declared } = run;
    const name = serverName(send);
    const host = currentHost() as SubjectRuntime | undefined;
    if (adapterMark in socket) this.#scratchServers.add(name);
    // A callback of an external store runs in its instance.
    if (isExternalWork() && host === undefined) {
      this.#storeSockets.add(socket);
      this.#setUpServers.add(name);
    }
    if (this.#scratchServers.has(name) || this.#storeSockets.has(socket)) return true;
    if (this.#ownServers.has(name) || declared.some((each) => covers(each, send))) return true;
    if (this.#isImporting) return true;
    const isSetUp = host !== undefined && isSettingUp(host);
    if (socket instanceof ChildProcess)
      return isSetUp || connectionGuard().isRunningSchema || isLoadingModule();
    if (isSetUp) {
      const wasServing = host.hasBegunAction;
      this.#setUpSockets.set(socket, () => isSettingUp(host) && host.hasBegunAction === wasServing);
    }
    // An idle client may reconnect. The guard of databases judges a connection by its first message.
    if (isOpening && (host === undefined || connectionGuard().hasScratchDatabase)) return true;
    if (host === latest && latest.isInAction) return false;
    // A client may send the rest of a call's request in the context in which it has connected.
    const isOfSetUp = this.#setUpSockets.get(socket)?.() === true || isBegunByExternalStore();
    if (hasBegunAction(run)) return isOfSetUp && this.#setUpServers.has(name);
    // `schema` runs once, and has no invented data.
    if (latest.isOpeningStore) return true;
    // The copy of a mutant is removed after its run.
    const file = this.#bindingFile;
    if (!latest.hasExternalStore && !(existsSync(file) && mayWrapExternalStore(file))) return false;
    run.unconfirmed ??= sendError(run, [send], 'it was sent once');
    this.#setUpServers.add(name);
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
    // A module may create such a function before any instance has started.
    refuseRealTimeHelpers();
    trackExternalWork();
    const guard = (sendGuard = new SendGuard());
    watchSends(guard);
    interceptChildren((request, start) => guard.launch(request, start));
    const judgeNative = (use: Use): Answer => guard.judgeNative(use);
    interceptAddOns(judgeNative, (name) => name === 'libpq' && interceptPg(judgeNative));
    const original = globalThis.fetch;
    globalThis.fetch = (...args) => {
      // Only a request that may be stopped needs its line.
      if (currentHost() !== undefined && !guard.isOpen(args[0])) traceInstances();
      return original(...args);
    };
  }
  return sendGuard.load(bindingFile, load);
}
