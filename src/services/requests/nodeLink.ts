/**
 * A client's connection to one node. Requests from one turn of the event loop are batched into one
 * frame, and responses may arrive in any order.
 *
 * A write carries a deadline in the node's own clock, so the wall clocks of different machines are
 * never compared. The client learns that clock by querying the nonexistent group 0. This costs
 * one round trip per connection per minute.
 *
 * Invariants:
 * - Every request resolves exactly once: with its response, or without one if the connection is
 *   lost or the request times out.
 * - The node does not accept a write after its deadline.
 */
import { ByteReader, ByteWriter } from '../../platform/bytes.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Address, Link, Wire } from '../../platform/wire.ts';
import { writeHello } from './hello.ts';
import { LinkSlowness } from './linkSlowness.ts';
import { NodeTime } from './nodeTime.ts';
import {
  frameFlushBytes,
  helloResponseId,
  readResponse,
  timeGroup,
  writeRequest,
} from './requestCodec.ts';
import type { Request, Response } from './requestCodec.ts';

interface NodeLinkOptions {
  readonly id: string;
  readonly address: Address;
  readonly region: string;
  readonly wire: Wire;
  readonly clock: Clock;
  readonly role?: 'client' | 'control';
}

/**
 * A response, or the reason why there is none:
 * - 'unsent': the request was never sent.
 * - 'unanswered': the request was sent, and the node may have executed it.
 * - 'refused': the node belongs to another region, and executed nothing.
 */
export type Answer = Response | 'unsent' | 'unanswered' | 'refused';

type AnswerCallback = (answer: Answer) => void;
type NoResponse = Extract<Answer, string>;

/** Durations in milliseconds, on the client's clock. */
export interface WriteTimes {
  /**
   * Returns an upper bound on the time since the operation's first attempt. It is called only once
   * the node's clock is known, because the machine may be suspended in the meantime.
   */
  readonly ageMs: () => number;
  /** How long to wait for the response. */
  readonly timeoutMs: number;
  /** For how long the node may accept the request. At least `timeoutMs`. */
  readonly validMs: number;
}

/** How long a small request waits for one node before another is tried. */
export const attemptTimeoutMs = 1_000;

const sweepIntervalMs = 50;
/**
 * Reconnect if no request is answered for this long. After a network partition heals, the old
 * connection would deliver its data late.
 */
const silenceTimeoutMs = 2_000;

interface InFlight {
  readonly onAnswer: AnswerCallback;
  readonly sentMs: number;
  readonly untilMs: number;
}

export class NodeLink {
  readonly #options: NodeLinkOptions;
  readonly #inFlight = new Map<number, InFlight>();
  readonly #batch = new ByteWriter();
  readonly #slowness: LinkSlowness;
  #connecting: Promise<Link | undefined> | undefined;
  #connection: Link | undefined;
  #otherRegion: string | undefined;
  #lastFailure = 'nothing was sent to it';
  #nextId = helloResponseId + 1;
  #clockQuery: Promise<NodeTime | NoResponse> | undefined;
  /** The latest estimate of the node's clock on this connection. */
  #clockEstimate: NodeTime | undefined;
  /** Whether that estimate can be used without waiting for a new query. */
  #isTimeKnown = false;
  #isSweepScheduled = false;
  /** Since when requests have been pending without any response. */
  #waitingSinceMs: number | undefined;
  #isConnectionSilent = false;
  #isClosed = false;

  constructor(options: NodeLinkOptions) {
    this.#options = options;
    this.#slowness = new LinkSlowness(options.clock, attemptTimeoutMs);
  }

  get id(): string {
    return this.#options.id;
  }

  get address(): Address {
    return this.#options.address;
  }

  /** The node's region, if it has reported one that differs from the client's. */
  get otherRegion(): string | undefined {
    return this.#otherRegion;
  }

  /** Why the last unanswered request failed. */
  get lastFailure(): string {
    return this.#lastFailure;
  }

  /** How much longer than usual an attempt must wait, because this link is slow. */
  get extraTimeoutMs(): number {
    return this.#slowness.extraTimeoutMs;
  }

  #dial(): Promise<Link | undefined> {
    const { wire, address, region, role = 'client' } = this.#options;
    this.#otherRegion = undefined;
    const events = {
      frame: (content: Buffer, link: Link) => {
        if (link === this.#connection) this.#handleResponses(content);
      },
      closed: (link: Link, reason?: string) => {
        // Ignore a connection that was already abandoned.
        if (link === this.#connection)
          this.#onDisconnected(
            reason === undefined ? 'connection closed' : `connection closed: ${reason}`,
          );
      },
    };
    return wire.connect(address, events).then(
      (link) => {
        link.send(writeHello({ role, region, from: role }));
        this.#connection = link;
        return link;
      },
      ({ message }: Error) => this.#onDisconnected(message),
    );
  }

  #onDisconnected(reason: string): undefined {
    this.#connecting = undefined;
    this.#connection = undefined;
    this.#invalidateNodeTime();
    this.#clockEstimate = undefined;
    this.#waitingSinceMs = undefined;
    this.#slowness.onDisconnected();
    this.#lastFailure = reason;
    this.#resolveAll(this.#otherRegion === undefined ? 'unanswered' : 'refused');
    return undefined;
  }

  #resolveAll(answer: 'unanswered' | 'refused'): void {
    for (const { onAnswer: resolve } of this.#inFlight.values()) resolve(answer);
    this.#inFlight.clear();
  }

  #handleResponses(content: Buffer): void {
    this.#isConnectionSilent = false;
    const reader = new ByteReader(content);
    while (reader.remaining > 0) {
      const response = readResponse(reader);
      if (response.id === helloResponseId && response.status === 'refused') {
        this.#otherRegion = response.value ?? '';
        this.#resolveAll('refused');
      }
      const pending = this.#inFlight.get(response.id);
      this.#inFlight.delete(response.id);
      this.#slowness.onResponse(response.id, pending?.sentMs);
      // The estimate of the node's clock may have been wrong, so query it again. The call may also
      // just be old.
      if (response.status === 'expired') this.#invalidateNodeTime();
      pending?.onAnswer(response);
    }
    this.#waitingSinceMs = this.#inFlight.size > 0 ? this.#options.clock.nowMs() : undefined;
  }

  /** Sends a write with a deadline, after which the node rejects it. */
  sendWrite(request: Omit<Request, 'id' | 'validity'>, options: WriteTimes): Promise<Answer> {
    const nodeTime = this.#clockEstimate;
    if (this.#isTimeKnown && nodeTime?.isFresh === true) {
      const { group, key, op, charge } = request;
      const validity = nodeTime.validity(options.ageMs(), options.validMs);
      return this.ask({ group, key, op, validity, charge }, options.timeoutMs);
    }
    return this.#sendWriteAfterClockQuery(request, options);
  }

  async #sendWriteAfterClockQuery(
    request: Omit<Request, 'id' | 'validity'>,
    { ageMs, timeoutMs, validMs }: WriteTimes,
  ): Promise<Answer> {
    const { clock } = this.#options;
    const endMs = clock.nowMs() + timeoutMs;
    // Other writes share this query, and must not inherit the longer timeout of a large write.
    const nodeTime = await this.#getNodeTime(
      Math.min(timeoutMs, attemptTimeoutMs + this.extraTimeoutMs),
    );
    const remainingMs = endMs - clock.nowMs();
    // A node that does not answer the clock query is in an unknown state, so conservatively treat
    // the failed query as the write's own outcome.
    if (typeof nodeTime === 'string') return nodeTime;
    if (remainingMs <= 0) return 'unsent';
    const validity = nodeTime.validity(ageMs(), validMs - timeoutMs + remainingMs);
    return this.ask({ ...request, validity }, remainingMs);
  }

  /** Returns the node's clock. Concurrent callers share one query. */
  async #getNodeTime(timeoutMs: number): Promise<NodeTime | NoResponse> {
    const query = this.#clockQuery;
    if (query !== undefined) {
      const nodeTime = await query;
      if (typeof nodeTime === 'string' || nodeTime.isFresh) return nodeTime;
    }
    if (this.#clockQuery === query) this.#clockQuery = this.#queryNodeTime(timeoutMs);
    return this.#clockQuery ?? 'unsent';
  }

  async #queryNodeTime(timeoutMs: number): Promise<NodeTime | NoResponse> {
    const request = { group: timeGroup, key: '', op: { kind: 'get' } } as const;
    const answer = await this.ask(request, timeoutMs);
    if (typeof answer !== 'string' && answer.status === 'noGroup' && answer.value !== null) {
      this.#clockEstimate = new NodeTime(this.#options.clock, answer.value, this.#clockEstimate);
      this.#isTimeKnown = true;
      return this.#clockEstimate;
    }
    this.#invalidateNodeTime();
    if (typeof answer === 'string') return answer;
    this.#lastFailure = 'it does not report its time: upgrade it';
    return 'unsent';
  }

  /** Forces a new clock query before the next write. */
  #invalidateNodeTime(): void {
    this.#clockQuery = undefined;
    this.#isTimeKnown = false;
  }

  ask(request: Omit<Request, 'id'>, timeoutMs: number): Promise<Answer> {
    return this.#connection !== undefined
      ? this.#send(request, timeoutMs)
      : this.#connectAndSend(request, timeoutMs);
  }

  async #connectAndSend(request: Omit<Request, 'id'>, timeoutMs: number): Promise<Answer> {
    if (this.#isClosed) return 'unsent';
    this.#connecting ??= this.#dial();
    if (!(await this.#waitForConnection(this.#connecting, timeoutMs))) return 'unsent';
    return this.#send(request, timeoutMs);
  }

  #send(
    { group, key, op, validity, charge }: Omit<Request, 'id'>,
    timeoutMs: number,
  ): Promise<Answer> {
    const id = this.#nextId;
    this.#nextId += 1;
    if (this.#batch.length === 0) this.#options.clock.soon(this.#flush);
    writeRequest(this.#batch, { id, group, key, op, validity, charge });
    if (this.#batch.length > frameFlushBytes) this.#flush();
    const nowMs = this.#options.clock.nowMs();
    const untilMs = nowMs + timeoutMs;
    this.#waitingSinceMs ??= nowMs;
    this.#scheduleSweep();
    return new Promise((onAnswer) => this.#inFlight.set(id, { onAnswer, sentMs: nowMs, untilMs }));
  }

  /** Waits for the connection with the caller's own timeout, because connecting may take longer. */
  #waitForConnection(connecting: Promise<Link | undefined>, timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = this.#options.clock.after(timeoutMs, () => {
        this.#lastFailure = `no connection in ${timeoutMs} ms`;
        resolve(false);
      });
      const settle = (link?: Link): void => {
        timer.cancel();
        resolve(link !== undefined);
      };
      connecting.then(settle, () => settle());
    });
  }

  /**
   * Sends the batch. If its connection has closed, the batch is dropped instead of being sent on
   * the next one.
   */
  readonly #flush = (): void => {
    if (this.#batch.length === 0) return;
    const frame = this.#batch.take();
    this.#connection?.send(frame);
  };

  /** One timer checks the deadlines of all requests. */
  #scheduleSweep(): void {
    if (this.#isSweepScheduled) return;
    this.#isSweepScheduled = true;
    this.#options.clock.after(sweepIntervalMs, () => {
      this.#isSweepScheduled = false;
      const nowMs = this.#options.clock.nowMs();
      // Disconnect one sweep after noticing the silence, so that a process that was stalled can
      // read its responses first.
      if (this.#isConnectionSilent) this.#dropSilentConnection();
      for (const [id, { onAnswer: resolve, sentMs, untilMs }] of this.#inFlight) {
        if (untilMs > nowMs) continue;
        this.#inFlight.delete(id);
        this.#slowness.onTimeout(id, sentMs);
        this.#lastFailure = 'no answer in time';
        this.#isConnectionSilent =
          nowMs - (this.#waitingSinceMs ?? nowMs) >= silenceTimeoutMs + this.extraTimeoutMs;
        resolve('unanswered');
      }
      if (this.#inFlight.size > 0 || this.#isConnectionSilent) this.#scheduleSweep();
    });
  }

  #dropSilentConnection(): void {
    const link = this.#connection;
    this.#isConnectionSilent = false;
    if (link === undefined) return;
    this.#onDisconnected('no answer in time');
    link.close('it does not answer');
  }

  /**
   * Closes the link permanently. Later requests do not reconnect, because an open connection would
   * keep the process alive.
   */
  close(): void {
    this.#isClosed = true;
    this.disconnect();
  }

  /** Closes the connection until the next request. */
  disconnect(): void {
    this.#connecting?.then(
      (link) => link?.close(),
      () => undefined,
    );
  }
}
