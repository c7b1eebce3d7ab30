/**
 * Keeps one SANY running for a command that parses many times, because starting a JVM costs ten to
 * twenty times as much as parsing a small spec.
 *
 * The thread that calls `keepParser` owns the JVM and serves requests on a BroadcastChannel. Worker
 * threads inherit the channel's name, so they share the JVM, and terminating one leaves nothing
 * behind. Each request is answered on a channel of its own.
 *
 * Invariant: the resident parser only saves time. Whenever it gives no answer, the caller starts a
 * JVM of its own.
 */
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { BroadcastChannel, getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { realTimers } from '../../../base/runtime/realTimers.ts';
import { registerForCleanup } from '../children.ts';
import { pinOf } from '../jar.ts';
import { toolTimeoutMs } from '../javaTool.ts';
import { watchFolder } from '../watchdog.ts';
import type { ParseRequest, ParseResult } from './parseRequest.ts';
import type { ParserProcess } from './parserProcess.ts';

const channelKey = 'bisim-resident-parser';
/** How long a request waits for the queue to move, behind a slow parse or while the owner's thread is busy. */
const queueTimeoutMs = 5_000;

/** `id` names the channel for the replies. A message without a request withdraws the earlier one. */
interface ClientMessage {
  readonly id: string;
  readonly request?: ParseRequest;
}

/** `queued` says that the parse of another spec has started. */
type Reply = 'queued' | 'started' | { readonly result: ParseResult };

interface PendingRequest {
  readonly request: ParseRequest;
  readonly controller: AbortController;
}

const isSameSpec = (a: ParseRequest, b: ParseRequest): boolean =>
  a === b || (a.contentKey !== undefined && a.contentKey === b.contentKey);

function onMessage<Message>(channel: BroadcastChannel, handle: (message: Message) => void): void {
  channel.onmessage = (event) => handle((event as { data: Message }).data);
}

function send(name: string, message: ClientMessage | Reply): void {
  const channel = new BroadcastChannel(name);
  channel.postMessage(message);
  channel.close();
}

class ParserServer {
  readonly name = `${channelKey}-${randomUUID()}`;
  readonly #channel = new BroadcastChannel(this.name);
  readonly #temporaryFolder = tmpdir();
  readonly #pending = new Map<string, PendingRequest>();
  #current: ParseRequest | undefined;
  #queue = Promise.resolve();
  #process: ParserProcess | undefined;

  constructor() {
    onMessage(this.#channel, ({ id, request }: ClientMessage) => {
      if (request === undefined) return this.#pending.get(id)?.controller.abort();
      this.#pending.set(id, { request, controller: new AbortController() });
      if (this.#current !== undefined && isSameSpec(this.#current, request)) send(id, 'started');
      this.#queue = this.#queue.then(() => this.#serve(id));
    });
    this.#channel.unref();
  }

  /** An export also answers the other requests for its spec, which tasks make when they start together. */
  async #serve(id: string): Promise<void> {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    const { request, controller } = pending;
    const result = await this.#parse(request, controller.signal).catch(() => undefined);
    this.#current = undefined;
    const isExport = typeof result === 'object' && result.xml !== undefined;
    for (const [waitingId, waiting] of this.#pending) {
      const isAnswered = isExport ? isSameSpec(waiting.request, request) : waitingId === id;
      if (!isAnswered) continue;
      this.#pending.delete(waitingId);
      send(waitingId, { result });
    }
  }

  async #parse(request: ParseRequest, signal: AbortSignal): Promise<ParseResult> {
    const { ParserProcess } = await import('./parserProcess.ts');
    if (signal.aborted) return undefined;
    this.#current = request;
    for (const [id, waiting] of this.#pending)
      send(id, isSameSpec(waiting.request, request) ? 'started' : 'queued');
    this.#process ??= new ParserProcess(this.#temporaryFolder);
    return this.#process.parse(request, signal);
  }

  async close(): Promise<void> {
    this.#channel.close();
    for (const { controller } of this.#pending.values()) controller.abort();
    await this.#process?.close();
    await this.#queue;
  }
}

let server: ParserServer | undefined;
let keepers = 0;

/**
 * Makes this thread, and the threads that it starts later, share one parser until the returned
 * function is called or the process ends. The JVM starts with the first parse, and takes about 100 MB.
 * Java is started for each parse instead if that JVM fails, on Windows, with a jar that needs
 * `--jar-sha256`, and if the path of the temporary folder is not ASCII.
 */
export function keepParser(): () => Promise<void> {
  const isKeptElsewhere = server === undefined && getEnvironmentData(channelKey) !== undefined;
  // On Windows, the files that SANY leaves open could not be removed.
  if (isKeptElsewhere || process.platform === 'win32') return () => Promise.resolve();
  const kept = (server ??= new ParserServer());
  setEnvironmentData(channelKey, kept.name);
  keepers++;
  return async () => {
    if (--keepers > 0) return;
    server = undefined;
    setEnvironmentData(channelKey, undefined);
    await kept.close();
  };
}

/**
 * The static state of SANY is known only for the pinned jars. A path must be printable ASCII, which
 * Java can open in every locale, and have no colon, at which SANY would split it.
 */
const isSupported = ({ jar, specs, name }: ParseRequest): boolean =>
  pinOf(jar.sha256) !== undefined && /^[ -9;-~]+$/.test(specs + name);

/** Resolves to undefined at once if no parser is kept, or when the signal is aborted. */
export async function askResidentParser(
  request: ParseRequest,
  signal?: AbortSignal,
): Promise<ParseResult> {
  const serverName: unknown = getEnvironmentData(channelKey);
  if (typeof serverName !== 'string' || !isSupported(request) || signal?.aborted) return undefined;
  const id = randomUUID();
  const replies = new BroadcastChannel(id);
  const { folder } = request;
  const releases = [registerForCleanup({ pid: undefined, folder }), watchFolder(folder)];
  return new Promise((resolve) => {
    const finish = (result: ParseResult): void => {
      realTimers.clearTimeout(timer);
      signal?.removeEventListener('abort', withdraw);
      replies.close();
      for (const release of releases) release();
      resolve(result);
    };
    const withdraw = (): void => {
      send(serverName, { id });
      finish(undefined);
    };
    let timer = realTimers.setTimeout(withdraw, queueTimeoutMs);
    signal?.addEventListener('abort', withdraw, { once: true });
    onMessage(replies, (reply: Reply) => {
      if (typeof reply === 'object') return finish(reply.result);
      // The owner enforces the time limit. This one matters only if its thread has stopped.
      realTimers.clearTimeout(timer);
      const parseMs = reply === 'started' ? toolTimeoutMs : 0;
      timer = realTimers.setTimeout(withdraw, parseMs + queueTimeoutMs);
    });
    send(serverName, { id, request });
  });
}
