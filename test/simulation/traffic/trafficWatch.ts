/**
 * Decodes the connections to a region's nodes, and checks responses, the outcomes that clients
 * report, lease frames and the codec of replica messages. It only observes: a seed runs the same
 * without it.
 */
import type { Command } from '../../../src/protocol/replication/commandLog.ts';
import { stepsTaken } from '../../../src/services/node/serving/stepsOrder.ts';
import type { StepTaken } from '../../../src/services/node/serving/stepsOrder.ts';
import { Items } from '../../../src/services/replica/items.ts';
import { otherFrame } from '../../../src/services/replica/messageCodec.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { readHello } from '../../../src/services/requests/hello.ts';
import type { Hello } from '../../../src/services/requests/hello.ts';
import { readRequest, readResponse } from '../../../src/services/requests/requestCodec.ts';
import type { Request, Response } from '../../../src/services/requests/requestCodec.ts';
import { keptAs } from '../../../src/services/requests/values.ts';
import { ByteReader } from '../../../src/world/bytes.ts';
import { Events } from '../events.ts';
import type { Tap } from '../network.ts';
import type { ProcessLife } from '../processLife.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { LeaseFrames } from './leaseFrames.ts';
import { Outcomes } from './outcomes.ts';
import type { Outcome } from './outcomes.ts';
import { Responses } from './responses.ts';
import { watchRoundTrips } from './roundTrips.ts';

const leasesPrefix = otherFrame('leases').take();

/**
 * Decodes only the start of a large value, since no check needs all of it. Keys are shorter than
 * the limit.
 */
class SkimmingReader extends ByteReader {
  override exactText(): string {
    return this.blob().toString('utf8', 0, 8_192);
  }
}

function decode<T>(frame: Buffer, read: (from: ByteReader) => T): readonly T[] {
  const all: T[] = [];
  for (const from = new SkimmingReader(frame); from.left > 0;) all.push(read(from));
  return all;
}

/** Both ends of a connection see the same buffer, which is decoded once. */
function decoder<T>(read: (from: ByteReader) => T): (frame: Buffer) => readonly T[] {
  const decoded = new WeakMap<Buffer, readonly T[]>();
  return (frame) => {
    if (!decoded.has(frame)) decoded.set(frame, decode(frame, read));
    return decoded.get(frame)!;
  };
}

const [requestsIn, responsesIn] = [decoder(readRequest), decoder(readResponse)];

/** Pairs the responses at one end of a connection with their requests. */
class Exchanges {
  readonly #open = new Map<number, ((response: Response) => void) | undefined>();
  readonly #onRequest: (request: Request) => ((response: Response) => void) | undefined;
  hello: Hello | undefined;

  constructor(onRequest: (request: Request) => ((response: Response) => void) | undefined) {
    this.#onRequest = onRequest;
  }

  readonly requests = (frame: Buffer): void => {
    if (this.hello === undefined) this.hello = readHello(frame);
    else if (this.hello.role === 'client')
      for (const each of requestsIn(frame)) this.#open.set(each.id, this.#onRequest(each));
  };

  readonly responses = (frame: Buffer): void => {
    if (this.hello?.role !== 'client') return;
    for (const response of responsesIn(frame)) {
      this.#open.get(response.id)?.(response);
      this.#open.delete(response.id);
    }
  };
}

export class TrafficWatch {
  readonly counts = {
    'responses checked': 0,
    'write outcomes checked': 0,
    'lease frames checked': 0,
  };
  wrong: string | undefined;
  /** Removes the hooks on class prototypes, which would outlive the region. */
  readonly end: () => void;
  readonly #region: SimulatedRegion;
  readonly #responses = new Responses();
  readonly #outcomes = new Map<ProcessLife, Outcomes>();

  /** The region must have no clients or running nodes yet. */
  constructor(region: SimulatedRegion) {
    this.#region = region;
    region.network.tap = (dialler, host) =>
      region.machines.has(host) ? [this.#diallerTap(dialler), this.#nodeTap()] : undefined;
    const clientOn = region.clientOn.bind(region);
    region.clientOn = (...args) => {
      const made = clientOn(...args);
      this.#watchClient(made.client, made.life);
      return made;
    };
    this.end = this.#watchReplicas();
  }

  /**
   * Whether a write that contains the text has an attempt that its client does not know to be
   * rejected.
   */
  mayTakeEffect(text: string): boolean {
    return [...this.#outcomes.values()].some((outcomes) => outcomes.mayTakeEffect(text));
  }

  #report(wrong: string | undefined): void {
    this.wrong ??= wrong;
  }

  #diallerTap(life: ProcessLife): Tap {
    const exchanges = new Exchanges((request) => this.#outcomes.get(life)?.sent(request));
    const machine = this.#region.machines.get(life.host);
    const leases = machine && new LeaseFrames(machine);
    const sent = (frame: Buffer): void => {
      if (exchanges.hello?.role !== 'peer') return exchanges.requests(frame);
      if (!frame.subarray(0, leasesPrefix.length).equals(leasesPrefix)) return;
      this.counts['lease frames checked'] += 1;
      this.#report(leases?.sent(new ByteReader(frame.subarray(leasesPrefix.length))));
    };
    return { sent, read: exchanges.responses };
  }

  #nodeTap(): Tap {
    const exchanges = new Exchanges((request) => {
      const check = this.#responses.arrived(request);
      if (check === undefined) return undefined;
      return (response) => {
        this.counts['responses checked'] += 1;
        this.#report(check(response));
      };
    });
    return { sent: exchanges.responses, read: exchanges.requests };
  }

  #watchClient(client: Client, life: ProcessLife): void {
    const outcomes = new Outcomes();
    this.#outcomes.set(life, outcomes);
    const watch = <T>(
      key: string,
      payload: string | null,
      call: () => Promise<T>,
      isApplied: (result: T) => boolean,
    ): Promise<T> => {
      const check = outcomes.began(key, payload);
      const ended = (outcome: Outcome): void => {
        this.counts['write outcomes checked'] += 1;
        this.#report(check(outcome));
      };
      const result = call();
      result.then(
        (value) => ended({ isApplied: isApplied(value) }),
        (error: unknown) => ended({ error }),
      );
      return result;
    };
    const { put, putIf, delete: remove, ask } = client;
    client.put = (...args) =>
      watch(
        args[0],
        keptAs(args[1]),
        () => put.apply(client, args),
        () => true,
      );
    client.putIf = (...args) =>
      watch(
        args[0],
        keptAs(args[1]),
        () => putIf.apply(client, args),
        (isApplied) => isApplied,
      );
    client.delete = (...args) =>
      watch(
        args[0],
        null,
        () => remove.apply(client, args),
        () => true,
      );
    client.ask = (...args) => {
      const [, key, op] = args;
      const call = (): Promise<Response> => ask.apply(client, args);
      return op.kind === 'change'
        ? watch(key, op.change, call, ({ status }) => status === 'ok')
        : call();
    };
  }

  #watchReplicas(): () => void {
    const { copy } = Items.prototype;
    const applied = (group: number, slot: number, command: Command): void =>
      this.#report(this.#responses.applied(group, slot, command));
    const endRoundTrips = watchRoundTrips((wrong) => this.#report(wrong));
    const stepTaken = (step: unknown): void => this.#responses.stepTaken(step as StepTaken);
    const { events } = this.#region;
    Items.prototype.copy = function (this: Items, first, commands) {
      // Some drills start another region, whose groups have the same numbers.
      if ((Events.running ?? events) === events)
        commands.forEach((command, i) => applied(this.group, first + i, command));
      copy.call(this, first, commands);
    };
    stepsTaken.subscribe(stepTaken);
    return () => {
      Items.prototype.copy = copy;
      endRoundTrips();
      stepsTaken.unsubscribe(stepTaken);
    };
  }
}
