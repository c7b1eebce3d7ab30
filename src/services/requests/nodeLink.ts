/**
 * A client's connection to one node. Requests from one turn of the event loop are batched into one
 * frame, and responses may arrive in any order.
 *
 * Invariants: Every request resolves exactly once: with its response, or without one if the
 * connection is lost or the request times out. A write carries a deadline, so that the node cannot
 * accept it later.
 *
 * Deadlines are given in the node's clock. Learning that clock costs a round trip per connection
 * per minute; different machines' wall clocks are never compared. Clients learn the clock by
 * querying the nonexistent group 0, which older nodes also answer. Each retry stays valid a second
 * longer, up to the call's timeout, so that overloaded nodes still make progress.
 */
import { tollKey } from '../admission/toll.ts';
import { ByteReader, ByteWriter } from '../../world/bytes.ts';
import type { Clock } from '../../world/clock.ts';
import type { Address, Link, Wire } from '../../world/wire.ts';
import { writeHello } from './hello.ts';
import { NodeTime } from './nodeTime.ts';
import {
  frameBytesEnough,
  greetingId,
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

type Answered = (answer: Answer) => void;
type Unasked = Extract<Answer, string>;

/** Durations in milliseconds, on the client's clock. */
export interface WriteTimes {
  /**
   * An upper bound on the call's age. Evaluated once the node's clock is known, because the machine
   * may be suspended until then.
   */
  readonly ageMs: () => number;
  /** How long to wait for the response. */
  readonly timeoutMs: number;
  /** How long the node may accept the request. At least `timeoutMs`. */
  readonly validMs: number;
}

/** How long a small request waits for one node before another is tried. */
export const answerMs = 1_000;

const sweepMs = 50;
/**
 * Reconnect if no request is answered for this long. After a network partition heals, the old
 * connection would deliver its data late.
 */
const silentMs = 2_000;

export class NodeLink {
  readonly #o: NodeLinkOptions;
  readonly #asked = new Map<number, { readonly answered: Answered; readonly untilMs: number }>();
  readonly #pending = new ByteWriter();
  #link: Promise<Link | undefined> | undefined;
  #open: Link | undefined;
  #region: string | undefined;
  #trouble = 'nothing was sent to it';
  #next = greetingId + 1;
  #time: Promise<NodeTime | Unasked> | undefined;
  /** The latest estimate of the node's clock on this connection. */
  #known: NodeTime | undefined;
  /** Whether that estimate can be used without waiting for a new query. */
  #isTimeKnown = false;
  /**
   * Whether the node supports capacity charges. Undefined until it was asked on this connection.
   */
  #takesTolls: boolean | undefined;
  #sweeping = false;
  /** Since when requests have been pending without any response. */
  #askedMs: number | undefined;
  #isSilent = false;
  #isClosed = false;

  constructor(o: NodeLinkOptions) {
    this.#o = o;
  }

  get id(): string {
    return this.#o.id;
  }

  get address(): Address {
    return this.#o.address;
  }

  /** The node's region, if it has reported one that differs from the client's. */
  get otherRegion(): string | undefined {
    return this.#region;
  }

  /** Why the last unanswered request failed. */
  get trouble(): string {
    return this.#trouble;
  }

  #dial(): Promise<Link | undefined> {
    const { wire, address, region, role = 'client' } = this.#o;
    this.#region = undefined;
    const events = {
      frame: (content: Buffer, link: Link) => {
        if (link === this.#open) this.#answers(content);
      },
      closed: (link: Link, why?: string) => {
        // Ignore a connection that was already abandoned.
        if (link === this.#open)
          this.#lost(why === undefined ? 'connection closed' : `connection closed: ${why}`);
      },
    };
    return wire.connect(address, events).then(
      (link) => {
        link.send(writeHello({ role, region, from: role }));
        this.#open = link;
        return link;
      },
      ({ message }: Error) => this.#lost(message),
    );
  }

  #lost(why: string): undefined {
    this.#link = undefined;
    this.#open = undefined;
    this.#forgetTime();
    this.#known = undefined;
    this.#takesTolls = undefined;
    this.#askedMs = undefined;
    this.#trouble = why;
    this.#answerAll(this.#region === undefined ? 'unanswered' : 'refused');
    return undefined;
  }

  #answerAll(answer: 'unanswered' | 'refused'): void {
    for (const { answered } of this.#asked.values()) answered(answer);
    this.#asked.clear();
  }

  #answers(content: Buffer): void {
    this.#isSilent = false;
    const from = new ByteReader(content);
    while (from.left > 0) {
      const response = readResponse(from);
      if (response.id === greetingId && response.status === 'refused') {
        this.#region = response.value ?? '';
        this.#answerAll('refused');
      }
      const asked = this.#asked.get(response.id);
      this.#asked.delete(response.id);
      // Either the estimate of the node's clock was wrong, or the call is old.
      if (response.status === 'expired') this.#forgetTime();
      asked?.answered(response);
    }
    this.#askedMs = this.#asked.size > 0 ? this.#o.clock.nowMs() : undefined;
  }

  /** Sends a write with a deadline, after which the node rejects it. */
  askWrite(question: Omit<Request, 'id' | 'valid'>, o: WriteTimes): Promise<Answer> {
    const time = this.#known;
    if (this.#isTimeKnown && time?.isGood === true) {
      const { group, key, op, toll } = question;
      const valid = time.validity(o.ageMs(), o.validMs);
      return this.ask({ group, key, op, valid, toll }, o.timeoutMs);
    }
    return this.#askWriteInTime(question, o);
  }

  async #askWriteInTime(
    question: Omit<Request, 'id' | 'valid'>,
    { ageMs, timeoutMs, validMs }: WriteTimes,
  ): Promise<Answer> {
    const { clock } = this.#o;
    const endMs = clock.nowMs() + timeoutMs;
    // Other writes share this query, and must not inherit the longer wait of a large one.
    const time = await this.#timeOf(Math.min(timeoutMs, answerMs));
    const leftMs = endMs - clock.nowMs();
    // A node that does not report its time is in an unknown state, so conservatively treat the
    // failed query as the write's own outcome.
    if (typeof time === 'string') return time;
    if (leftMs <= 0) return 'unsent';
    const valid = time.validity(ageMs(), validMs - timeoutMs + leftMs);
    return this.ask({ ...question, valid }, leftMs);
  }

  /** Returns the node's clock. Concurrent callers share one query. */
  async #timeOf(timeoutMs: number): Promise<NodeTime | Unasked> {
    const known = this.#time;
    if (known !== undefined) {
      const time = await known;
      if (typeof time === 'string' || time.isGood) return time;
    }
    if (this.#time === known) this.#time = this.#askTime(timeoutMs);
    return this.#time ?? 'unsent';
  }

  async #askTime(timeoutMs: number): Promise<NodeTime | Unasked> {
    const question = { group: timeGroup, key: '', op: { kind: 'get' } } as const;
    const answer = await this.ask(question, timeoutMs);
    if (typeof answer !== 'string') {
      const told = answer.status === 'noGroup' ? answer.value : null;
      this.#known = new NodeTime(this.#o.clock, told, this.#known);
      this.#isTimeKnown = true;
      return this.#known;
    }
    this.#forgetTime();
    return answer;
  }

  /** Forces a new clock query before the next write. */
  #forgetTime(): void {
    this.#time = undefined;
    this.#isTimeKnown = false;
  }

  ask(question: Omit<Request, 'id'>, timeoutMs: number): Promise<Answer> {
    const isKnown = question.toll === undefined || this.#takesTolls !== undefined;
    return this.#open !== undefined && isKnown
      ? this.#send(question, timeoutMs)
      : this.#askOnceOpen(question, timeoutMs);
  }

  async #askOnceOpen(question: Omit<Request, 'id'>, timeoutMs: number): Promise<Answer> {
    if (this.#isClosed) return 'unsent';
    this.#link ??= this.#dial();
    if (!(await this.#isOpen(this.#link, timeoutMs))) return 'unsent';
    if (question.toll !== undefined && this.#takesTolls === undefined) {
      const answer = await this.#send(
        { group: timeGroup, key: tollKey, op: { kind: 'get' } },
        timeoutMs,
      );
      if (typeof answer === 'string') return 'unsent';
      this.#takesTolls = answer.value === tollKey;
    }
    return this.#send(question, timeoutMs);
  }

  #send({ group, key, op, valid, toll }: Omit<Request, 'id'>, timeoutMs: number): Promise<Answer> {
    const id = this.#next;
    this.#next += 1;
    if (this.#pending.length === 0) this.#o.clock.soon(this.#flush);
    const paid = this.#takesTolls === true ? toll : undefined;
    writeRequest(this.#pending, { id, group, key, op, valid, toll: paid });
    if (this.#pending.length > frameBytesEnough) this.#flush();
    const nowMs = this.#o.clock.nowMs();
    const untilMs = nowMs + timeoutMs;
    this.#askedMs ??= nowMs;
    this.#sweep();
    return new Promise((answered) => this.#asked.set(id, { answered, untilMs }));
  }

  /** Waits for the connection with the caller's own timeout, because connecting may take longer. */
  #isOpen(dialled: Promise<Link | undefined>, timeoutMs: number): Promise<boolean> {
    return new Promise((done) => {
      const late = this.#o.clock.after(timeoutMs, () => {
        this.#trouble = `no connection in ${timeoutMs} ms`;
        done(false);
      });
      const settle = (link?: Link): void => {
        late.cancel();
        done(link !== undefined);
      };
      dialled.then(settle, () => settle());
    });
  }

  /**
   * Sends the batch. If its connection has closed, the batch is dropped instead of being sent on
   * the next one.
   */
  readonly #flush = (): void => {
    if (this.#pending.length === 0) return;
    const questions = this.#pending.take();
    this.#open?.send(questions);
  };

  /** One timer checks the deadlines of all requests. */
  #sweep(): void {
    if (this.#sweeping) return;
    this.#sweeping = true;
    this.#o.clock.after(sweepMs, () => {
      this.#sweeping = false;
      const nowMs = this.#o.clock.nowMs();
      // Disconnect one sweep after noticing the silence, so that a process that was stalled can
      // read its responses first.
      if (this.#isSilent) this.#giveUp();
      for (const [id, { answered, untilMs }] of this.#asked) {
        if (untilMs > nowMs) continue;
        this.#asked.delete(id);
        this.#trouble = 'no answer in time';
        this.#isSilent = nowMs - (this.#askedMs ?? nowMs) >= silentMs;
        answered('unanswered');
      }
      if (this.#asked.size > 0 || this.#isSilent) this.#sweep();
    });
  }

  #giveUp(): void {
    const link = this.#open;
    this.#isSilent = false;
    if (link === undefined) return;
    this.#lost('no answer in time');
    link.close('it does not answer');
  }

  /**
   * Closes the link permanently. Later requests do not reconnect, which would keep the process
   * alive.
   */
  close(): void {
    this.#isClosed = true;
    this.hangUp();
  }

  /** Closes the connection until the next request. */
  hangUp(): void {
    this.#link?.then(
      (link) => link?.close(),
      () => undefined,
    );
  }
}
