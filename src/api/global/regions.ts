/**
 * An endpoint's client for calls to other regions.
 *
 * Invariants:
 * - Only regions that the operator has configured are called.
 * - Every call has a timeout.
 * - The number of pending calls to each region is bounded, even if the region is unreachable.
 */
import { callMs } from '../../services/global/regionWire.ts';
import type { RegionWire } from '../../services/global/regionWire.ts';
import { Unavailable } from '../../services/requests/client.ts';
import type { Clock } from '../../world/clock.ts';
import { ApiError } from '../errors.ts';
import type { Member, Table } from '../table/table.ts';
import type { Call, MemberCalls, Reply, TableCalls } from './calls.ts';
import type { Link } from './link.ts';
import { globalName, nameAt } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

const callsMax = 1_024;

/** The region did not respond, so it is unknown whether the call had an effect. */
export class RegionAway extends Unavailable {
  override readonly name = 'RegionUnreachable';
  readonly region: string;

  constructor(region: string, why: string) {
    super(`region ${region} does not answer: ${why}`);
    this.region = region;
  }
}

export class MemberAbsent extends Unavailable {
  override readonly name = 'MemberAbsent';
}

function answerIn(region: string, reply: Reply): unknown {
  if (reply.is === 'answer') return reply.answer;
  if (reply.is === 'absent') throw new MemberAbsent(`region ${region} has no such replica`);
  const { __type: type, message } = reply.body;
  if (reply.status >= 500) throw new RegionAway(region, String(message));
  throw new ApiError(String(type), `In region ${region}: ${String(message)}`);
}

export class Regions {
  /** This endpoint's links to remote members, by member id. */
  readonly links = new Map<string, Link>();
  /**
   * The write queues of strongly consistent tables, by item key: the last write queued at this
   * endpoint, and the length of the queue.
   */
  readonly turns = new Map<string, { readonly last: Promise<unknown>; readonly count: number }>();
  readonly #wire: RegionWire | undefined;
  readonly #clock: Clock;
  readonly #waiting = new Map<string, number>();

  /** `wire` is the transport. It is undefined if there are no other regions. */
  constructor(wire: RegionWire | undefined, clock: Clock) {
    this.#wire = wire;
    this.#clock = clock;
  }

  get own(): string {
    return this.#wire?.own ?? 'local';
  }

  get names(): readonly string[] {
    return this.#wire?.names() ?? [];
  }

  askMember<K extends keyof MemberCalls>(
    { table, to }: { readonly table: Replica; readonly to: Member },
    is: K,
    asked: MemberCalls[K][0],
  ): Promise<MemberCalls[K][1]> {
    const name = nameAt(to, globalName(table));
    const call = { is, table: name, from: table.replication.own, to: to.id, asked };
    return this.#call(to.region, call) as Promise<MemberCalls[K][1]>;
  }

  askRegion<K extends keyof TableCalls>(
    { region, table }: { readonly region: string; readonly table: string },
    is: K,
    asked: TableCalls[K][0],
  ): Promise<TableCalls[K][1]> {
    return this.#call(region, { is, table, asked }) as Promise<TableCalls[K][1]>;
  }

  async #call(region: string, call: Call): Promise<unknown> {
    if (!this.names.includes(region))
      throw new RegionAway(region, "it is not in this endpoint's --regions file");
    const waiting = this.#waiting.get(region) ?? 0;
    if (waiting >= callsMax)
      throw new RegionAway(region, `${callsMax} calls to it are already pending`);
    this.#waiting.set(region, waiting + 1);
    try {
      return answerIn(region, await this.#inTime(region, JSON.stringify(call)));
    } finally {
      this.#waiting.set(region, this.#waiting.get(region)! - 1);
    }
  }

  #inTime(region: string, text: string): Promise<Reply> {
    return new Promise((done, failed) => {
      const away = (why: string): void => failed(new RegionAway(region, why));
      const timer = this.#clock.after(callMs, () => away(`no answer in ${callMs} ms`));
      this.#wire!.call(region, text)
        .then((answer) => done(JSON.parse(answer) as Reply))
        .catch((error: Error) => away(error.message))
        .finally(() => timer.cancel());
    });
  }

  /** Wakes the table's senders after one of its items was written. */
  wake({ replication }: Table): void {
    if (replication === undefined) return;
    for (const { id } of replication.members) this.links.get(id)?.wake();
  }
}
