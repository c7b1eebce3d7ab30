/** What one endpoint knows of a member in another region, and shows of it. None of it outlasts the endpoint. */
import { printable, regionsMax } from '../../services/availability/report.ts';
import type { RegionTrouble } from '../../services/availability/report.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import type { Json } from '../errors.ts';
import type { Member } from '../table/table.ts';

export interface Compared {
  /** Of all items, here and there; of a table that is written to they differ by what is on its way. */
  readonly checksum: string;
  readonly otherChecksum: string;
  readonly atMs: number;
}

interface Clocks {
  readonly clock: Clock;
  /** Of the wall clock. */
  readonly nowMs: () => number;
}

/** Longer than a failover or the restart of an endpoint in the other region. */
const unreachableMs = 20_000;
const lagMsMax = 60_000;

export class Link {
  readonly table: string;
  readonly to: Member;
  /** By the monotonic clock. */
  readonly beganMs: number;
  /** All that was written here before has arrived. */
  carriedUntilMs: number;
  /** Why the last greeting has failed; undefined: it has not. */
  away: string | undefined;
  /** When a greeting last succeeded, by the monotonic clock. */
  greetedMs: number;
  compared: Compared | undefined;
  /** Items that differed for no write on its way. */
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

  /** Ends early where it is woken, and at once where it was since the last rest. */
  async rest(clock: Clock, forMs: number): Promise<void> {
    this.#resting = new AbortController();
    if (!this.#isWoken) await sleep(clock, forMs, this.#resting.signal);
    this.#resting = undefined;
    this.#isWoken = false;
  }

  lagMs(nowMs: number): number {
    return Math.max(0, Math.round(nowMs - this.carriedUntilMs));
  }

  /** For the endpoint's page of health. */
  page(nowMs: number): Json {
    const { table, away, compared, differences } = this;
    return { table, region: this.to.region, lagMs: this.lagMs(nowMs), away, compared, differences };
  }
}

/** One entry for each region that an operator should know about, however many tables it shares. */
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
