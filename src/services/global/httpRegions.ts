/**
 * Sends calls from one region to the endpoints of another over HTTP, and authenticates incoming
 * calls.
 *
 * Invariant: a call is accepted only if it was recently signed with the operator's secret, comes
 * from a region in the regions file, and is addressed to this region.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { Posts } from '../../world/posts.ts';
import { callMs, regionsPath } from './regionWire.ts';
import type { RegionWire } from './regionWire.ts';
import type { RegionsConfig } from './regionsFile.ts';

const header = 'x-triad-region';
const skewMs = 5 * 60_000;
/**
 * Matches a reply that reports a server error, which may concern one table or the endpoint itself.
 */
const trouble = /^\{"is":"error","status":5/;
/**
 * An endpoint that returns nothing but server errors for this long is skipped. The regions of a
 * table exchange heartbeats every second.
 */
const troubledMs = 5_000;

const signatureOf = (secret: string, about: string, body: string | Buffer): Buffer =>
  createHmac('sha256', secret).update(`${about}\n`).update(body).digest();

export interface HttpRegionsOptions {
  readonly own: string;
  readonly config: { readonly current: RegionsConfig };
  /** Reads the wall clock. */
  readonly nowMs: () => number;
}

export class HttpRegions implements RegionWire {
  readonly own: string;
  readonly #o: HttpRegionsOptions;
  readonly #posts = new Posts();
  /**
   * The number of endpoint failures for each region. Each failure moves calls to the region's next
   * endpoint.
   */
  readonly #failures = new Map<string, number>();
  /** When each region last served a call successfully. */
  readonly #servedMs = new Map<string, number>();

  constructor(o: HttpRegionsOptions) {
    this.own = o.own;
    this.#o = o;
  }

  names(): readonly string[] {
    return Object.keys(this.#o.config.current.regions);
  }

  async call(region: string, body: string): Promise<string> {
    const { secrets, regions } = this.#o.config.current;
    const endpoints = regions[region]!;
    const failures = this.#failures.get(region) ?? 0;
    const about = `${this.own} ${region} ${Math.floor(this.#o.nowMs())}`;
    const signature = signatureOf(secrets[0]!, about, body).toString('hex');
    try {
      const url = new URL(regionsPath, endpoints[failures % endpoints.length]);
      const headers = { [header]: `${about} ${signature}` };
      const { status, text } = await this.#posts.post(url, { headers, body, timeoutMs: callMs });
      if (this.#isTroubled(region, text)) this.#failures.set(region, failures + 1);
      if (status === 200) return text;
      throw new Error(
        `status ${status}; check that both regions have the same --regions file and correct clocks`,
      );
    } catch (error) {
      this.#failures.set(region, failures + 1);
      throw error;
    }
  }

  #isTroubled(region: string, reply: string): boolean {
    const nowMs = this.#o.nowMs();
    if (!trouble.test(reply)) this.#servedMs.set(region, nowMs);
    return Math.abs(nowMs - (this.#servedMs.get(region) ?? -Infinity)) > troubledMs;
  }

  /** Whether another region has signed this call. */
  isSigned(headers: IncomingHttpHeaders, body: Buffer): boolean {
    const [from = '', to, atMs, signature = ''] = String(headers[header]).split(' ');
    const isRecent = Math.abs(Number(atMs) - this.#o.nowMs()) <= skewMs;
    if (to !== this.own || !isRecent || !this.names().includes(from)) return false;
    const given = Buffer.from(signature, 'hex');
    return this.#o.config.current.secrets.some((secret) => {
      const right = signatureOf(secret, `${from} ${to} ${atMs}`, body);
      return right.length === given.length && timingSafeEqual(right, given);
    });
  }

  close(): Promise<void> {
    return this.#posts.close();
  }
}
