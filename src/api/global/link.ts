/**
 * The state of replication to one remote member, as seen by one endpoint and shown in its health
 * reports. It is kept only in memory.
 */
import { printable, regionsMax } from '../../services/availability/report.ts';
import type { RegionTrouble } from '../../services/availability/report.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import type { Json } from '../errors.ts';
import type { Member } from '../table/table.ts';

export interface Compared {
  /**
   * The checksums of all local and all remote items. On a table that is being written, writes in
   * flight make them differ.
   */
  readonly checksum: string;
  readonly otherChecksum: string;
  readonly atMs: number;
}

interface Clocks {
  readonly clock: Clock;
  /** Reads the wall clock. */
  readonly nowMs: () => number;
}

/** Longer than a failover or the restart of an endpoint in the other region. */
const unreachableMs = 20_000;
const lagMsMax = 60_000;

export class Link {
  readonly table: string;
  readonly to: Member;
  /** When the link was created, by the monotonic clock. */
  readonly beganMs: number;
  /** Every local write made before this time has reached the remote member. */
  carriedUntilMs: number;
  /** The error of the last heartbeat, or undefined if it succeeded. */
  away: string | undefined;
  /** When a heartbeat last succeeded, by the monotonic clock. */
  greetedMs: number;
  compared: Compared | undefined;
  /** The number of items found to differ that no write in flight could explain. */
  differences = 0;
  #isWoken = false;
  #resting: AbortController | undefined;

  constructor(table: string, to: Member, { clock, nowMs }: Clocks) {
    this.table = table;
    this.to = to;
    this.beganMs = clock.nowMs();
    this.greetedMs = this.beganMs;
    this.carriedUntilMs = nowMs();
  }

  wake(): void {
    this.#isWoken = true;
    this.#resting?.abort();
  }

  /**
   * Sleeps until the timeout or a call of `wake`. Returns immediately if `wake` was called since
   * the last sleep.
   */
  async rest(clock: Clock, forMs: number): Promise<void> {
    this.#resting = new AbortController();
    if (!this.#isWoken) await sleep(clock, forMs, this.#resting.signal);
    this.#resting = undefined;
    this.#isWoken = false;
  }

  lagMs(nowMs: number): number {
    return Math.max(0, Math.round(nowMs - this.carriedUntilMs));
  }

  /** The link's entry in the endpoint's /health response. */
  page(nowMs: number): Json {
    const { table, away, compared, differences } = this;
    return { table, region: this.to.region, lagMs: this.lagMs(nowMs), away, compared, differences };
  }
}

/**
 * Returns one entry for each region that is unreachable or lagging, however many tables it shares
 * with this one.
 */
export function regionTroubles(links: Iterable<Link>, { clock, nowMs }: Clocks): RegionTrouble[] {
  const troubles = new Map<string, RegionTrouble>();
  for (const link of links) {
    const { region } = link.to;
    const known = troubles.get(region);
    const away = clock.nowMs() - link.greetedMs >= unreachableMs ? link.away : undefined;
    const why = away === undefined ? known?.why : printable(away);
    const lagMs = Math.max(link.lagMs(nowMs()), known?.lagMs ?? 0);
    if (why !== undefined || lagMs > lagMsMax) troubles.set(region, { region, lagMs, why });
  }
  return [...troubles.values()].slice(0, regionsMax);
}
