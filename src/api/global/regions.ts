/**
 * An endpoint's client for calls to other regions.
 *
 * Invariants:
 * - Only regions that the operator has configured are called.
 * - Every call has a timeout.
 * - The number of pending calls to each region is bounded, even if the region is unreachable.
 */
import { regionCallTimeoutMs } from '../../services/global/regionWire.ts';
import type { RegionWire } from '../../services/global/regionWire.ts';
import { Unavailable } from '../../services/requests/client.ts';
import type { Clock } from '../../platform/clock.ts';
import { ApiError } from '../errors.ts';
import type { Member, Table } from '../table/table.ts';
import { encodeCall, parseReply } from './callCodec.ts';
import type { Call, MemberCalls, Reply, TableCalls } from './calls.ts';
import type { ReplicationLink } from './link.ts';
import { globalName, memberTableName } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

const pendingCallsMax = 1_024;

/** The region did not respond, so it is unknown whether the call had an effect. */
export class RegionUnreachable extends Unavailable {
  override readonly name = 'RegionUnreachable';
  readonly region: string;

  constructor(region: string, reason: string) {
    super(`region ${region} does not answer: ${reason}`);
    this.region = region;
  }
}

/** The called region has no such member of the global table. */
export class MemberAbsent extends Unavailable {
  override readonly name = 'MemberAbsent';
}

function unwrapReply(region: string, reply: Reply): unknown {
  if (reply.kind === 'answer') return reply.answer;
  if (reply.kind === 'absent') throw new MemberAbsent(`region ${region} has no such replica`);
  const { __type: type, message } = reply.body;
  if (reply.status >= 500) throw new RegionUnreachable(region, String(message));
  throw new ApiError(String(type), `In region ${region}: ${String(message)}`);
}

export class Regions {
  /** This endpoint's links to remote members, by member id. */
  readonly links = new Map<string, ReplicationLink>();
  /**
   * The write queues of strongly consistent tables, by item key: the last write queued at this
   * endpoint, and the length of the queue.
   */
  readonly writeQueues = new Map<
    string,
    { readonly last: Promise<unknown>; readonly count: number }
  >();
  readonly #transport: RegionWire | undefined;
  readonly #clock: Clock;
  readonly #pendingCalls = new Map<string, number>();

  /** `transport` is undefined if there are no other regions. */
  constructor(transport: RegionWire | undefined, clock: Clock) {
    this.#transport = transport;
    this.#clock = clock;
  }

  get localRegion(): string {
    // `own` is the name of this region.
    return this.#transport?.own ?? 'local';
  }

  get names(): readonly string[] {
    return this.#transport?.names() ?? [];
  }

  callMember<K extends keyof MemberCalls>(
    { table, to }: { readonly table: Replica; readonly to: Member },
    method: K,
    request: MemberCalls[K][0],
  ): Promise<MemberCalls[K][1]> {
    const name = memberTableName(to, globalName(table));
    const call = {
      kind: method,
      table: name,
      from: table.replication.own, // The member id of the local replica.
      to: to.id,
      request,
    };
    return this.#call(to.region, call) as Promise<MemberCalls[K][1]>;
  }

  callRegion<K extends keyof TableCalls>(
    { region, table }: { readonly region: string; readonly table: string },
    method: K,
    request: TableCalls[K][0],
  ): Promise<TableCalls[K][1]> {
    return this.#call(region, { kind: method, table, request }) as Promise<TableCalls[K][1]>;
  }

  async #call(region: string, call: Call): Promise<unknown> {
    if (!this.names.includes(region))
      throw new RegionUnreachable(region, "it is not in this endpoint's --regions file");
    const pendingCount = this.#pendingCalls.get(region) ?? 0;
    if (pendingCount >= pendingCallsMax)
      throw new RegionUnreachable(region, `${pendingCallsMax} calls to it are already pending`);
    this.#pendingCalls.set(region, pendingCount + 1);
    try {
      return unwrapReply(region, await this.#callWithTimeout(region, encodeCall(call)));
    } finally {
      this.#pendingCalls.set(region, this.#pendingCalls.get(region)! - 1);
    }
  }

  #callWithTimeout(region: string, text: string): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const fail = (reason: string): void => reject(new RegionUnreachable(region, reason));
      const timer = this.#clock.after(regionCallTimeoutMs, () =>
        fail(`no answer in ${regionCallTimeoutMs} ms`),
      );
      this.#transport!.call(region, text)
        .then((response) => resolve(parseReply(response)))
        .catch((error: Error) => fail(error.message))
        .finally(() => timer.cancel());
    });
  }

  /**
   * Wakes the loops that replicate the table to other regions, after one of its items was written.
   */
  wake({ replication }: Table): void {
    if (replication === undefined) return;
    for (const { id } of replication.members) this.links.get(id)?.wake();
  }
}
