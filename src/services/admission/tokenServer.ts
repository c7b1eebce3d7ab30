/**
 * A node's place in the fleet of token servers (specs/admission/TokenFleet.tla). Every storage node keeps
 * the level of each bucket that is in use. This class sends the others the reports of `TableBuckets`, and
 * tells endpoints which servers there are.
 *
 * Invariant: A node that has restarted grants from no bucket of unknown level, until every other
 * server has sent it all its levels or `learningMs` have passed.
 */
import { randomName } from '../../platform/random.ts';
import { digestOf } from './hashRing.ts';
import { TableBuckets } from './tableBuckets.ts';
import type { BucketReport, ServerAddress, TokenRequest, TokenResponse } from './tableBuckets.ts';

export interface FleetMessage {
  readonly reports: readonly BucketReport[];
  /** Whether the sender has now sent all its levels on this connection. */
  readonly isComplete: boolean;
}

export interface TokenServerOptions {
  readonly node: string;
  /** The storage nodes of this node's config, without those that are leaving. */
  readonly servers: readonly ServerAddress[];
  /** The other storage nodes. They get reports too, because endpoints may ask them until they stop. */
  readonly leaving: readonly string[];
  /** Whether the region is new, so that there is no level to learn. */
  readonly isFresh: boolean;
  readonly nowMs: () => number;
  readonly send: (node: string, message: FleetMessage) => void;
}

/** A server repeats the levels of the buckets that it grants from, for one that has missed a report. */
const repeatMs = 1_000;
/** Covers the time for which a node waits before it connects to another again. */
const learningMs = 3_000;
const reportsPerMessage = 500;

export class TokenServer {
  readonly #options: TokenServerOptions;
  readonly #ringDigest: number;
  readonly #others: readonly string[];
  readonly #buckets: TableBuckets;
  /** The servers whose levels this one is still waiting for. */
  readonly #awaited: Set<string>;
  /** Set by the first tick, because a node may recover for long before it listens. */
  #learningEndsMs: number | undefined;
  #nextRepeatMs = 0;

  constructor(options: TokenServerOptions) {
    const { node, servers, isFresh, nowMs } = options;
    const ids = servers.map(({ id }) => id);
    this.#options = options;
    this.#ringDigest = digestOf(ids);
    this.#others = [...ids, ...options.leaving].filter((id) => id !== node);
    this.#awaited = new Set(isFresh ? [] : ids.filter((id) => id !== node));
    this.#buckets = new TableBuckets({
      run: randomName(),
      nowMs,
      isLearning: () => this.#awaited.size > 0,
      sendReports: (reports) => this.#send(this.#others, reports),
    });
  }

  /** Returns undefined if the endpoint should ask another server. */
  answer(request: TokenRequest): TokenResponse | undefined {
    if (this.#buckets.lacksLevel(request)) return undefined;
    const response = this.#buckets.handleRequest(request);
    const { servers } = this.#options;
    const hasOtherRing = request.ring !== this.#ringDigest;
    return hasOtherRing && servers.length > 0 ? { ...response, servers } : response;
  }

  receive({ reports, isComplete }: FleetMessage, from: string): void {
    for (const report of reports) this.#buckets.handleReport(report, from);
    if (isComplete) this.#awaited.delete(from);
  }

  /** The other node may have restarted. */
  onConnected(node: string): void {
    if (!this.#others.includes(node)) return;
    this.#send([node], this.#reportOwnGrants());
    this.#options.send(node, { reports: [], isComplete: true });
  }

  tick(): void {
    const nowMs = this.#options.nowMs();
    this.#learningEndsMs ??= nowMs + learningMs;
    if (nowMs >= this.#learningEndsMs) this.#awaited.clear();
    if (nowMs < this.#nextRepeatMs) return;
    this.#nextRepeatMs = nowMs + repeatMs;
    this.#reportOwnGrants();
  }

  /** Returns the other reports, which are copies. Only a server that has restarted needs those. */
  #reportOwnGrants(): BucketReport[] {
    const reports = this.#buckets.takeReports();
    const own = reports.filter(({ isCopy }) => !isCopy);
    this.#send(this.#others, own);
    return reports.filter(({ isCopy }) => isCopy);
  }

  #send(nodes: readonly string[], reports: readonly BucketReport[]): void {
    for (let start = 0; start < reports.length; start += reportsPerMessage) {
      const part = reports.slice(start, start + reportsPerMessage);
      for (const node of nodes) this.#options.send(node, { reports: part, isComplete: false });
    }
  }
}
