/**
 * A server of `GlobalAdmission`: it keeps the buckets of tables for the routers that ask it, and nothing
 * on a disk. What must hold: a bucket grows by an action of src/protocol/globalAdmission.ts alone;
 * whoever asks is answered at once, so that no answer means that there is no server. The spec has one
 * server: where routers change over from another one, its bucket comes along as they saw it last.
 */
import { advance, grant, init, restart } from '../../protocol/globalAdmission.ts';
import type { Server } from '../../protocol/globalAdmission.ts';
import { unitTokens } from './limits.ts';
import { Peak } from './peak.ts';
import { restartBudget, setupOf } from './tableLimits.ts';
import type { TableRate } from './tableLimits.ts';

/** What a server had left, when a router asked it last. */
export interface BucketSeen {
  readonly run: string;
  readonly left: number;
  readonly agoMs: number;
}

export interface TokensAsk extends TableRate {
  /** Of the table or index, and the kind of requests. */
  readonly bucket: string;
  readonly router: string;
  readonly number: number;
  /** Requests that were refused since it last asked. */
  readonly refused: number;
  /** So many tokens would last it a while. */
  readonly wanted: number;
  /** How often another server began anew lately, as the router knows; undefined: it knows none. */
  readonly restarts: number | undefined;
  readonly seen?: BucketSeen | undefined;
}

export interface TokensAnswer {
  /** Of this server, since it started. */
  readonly run: string;
  /** 0: there are none yet. */
  readonly tokens: number;
  /** Then it is to be asked the same again. */
  readonly laterMs?: number;
  /** Of a table on demand: what it may consume now, in units a second. */
  readonly units: number;
  /** In the bucket now; a server of an earlier version does not say. */
  readonly left?: number;
}

interface Bucket {
  state: Server;
  rate: TableRate;
  atMs: number;
  readonly peak: Peak;
}

const bucketsMax = 100_000;
const laterMsMin = 5;
const laterMsMax = 1_000;

/** To the most that the other one can have by now. Else each would save up while the other is drawn on. */
function lower(bucket: Bucket, { left, agoMs }: BucketSeen): void {
  const most = left + setupOf(bucket.rate).rate * agoMs;
  if (most < bucket.state.bucket) bucket.state = { ...bucket.state, bucket: most };
}

export class TableBuckets {
  readonly #run: string;
  readonly #nowMs: () => number;
  readonly #buckets = new Map<string, Bucket>();

  constructor({ run, nowMs }: { readonly run: string; readonly nowMs: () => number }) {
    this.#run = run;
    this.#nowMs = nowMs;
  }

  answer(asked: TokensAsk): TokensAnswer {
    const bucket = this.#of(asked);
    const { units } = bucket.rate;
    const setup = setupOf(bucket.rate);
    // Less than a unit is of no use, and what a router has left of one is lost to it.
    const whole = Math.floor(bucket.state.bucket / unitTokens) * unitTokens;
    const wanted = Math.max(setup.lowWater, Math.ceil(asked.wanted / unitTokens) * unitTokens);
    const chunk = Math.min(setup.chunk, whole, wanted);
    const { router, number } = asked;
    const message = { type: 'Request', router, number } as const;
    const step = chunk === 0 ? undefined : grant(bucket.state, { message }, { ...setup, chunk });
    const [output] = step?.outputs ?? [];
    if (step === undefined || output?.kind !== 'send' || output.message.type !== 'Grant') {
      const missingMs = (unitTokens - bucket.state.bucket) / setup.rate;
      const laterMs = Math.ceil(Math.min(laterMsMax, Math.max(laterMsMin, missingMs)));
      return { run: this.#run, tokens: 0, laterMs, units, left: bucket.state.bucket };
    }
    bucket.state = step.state;
    const { tokens } = output.message;
    bucket.peak.note(tokens / unitTokens, this.#nowMs());
    return { run: this.#run, tokens, units, left: bucket.state.bucket };
  }

  #of(asked: TokensAsk): Bucket {
    const nowMs = this.#nowMs();
    const known = this.#buckets.get(asked.bucket);
    const bucket = known ?? this.#begin(asked, nowMs);
    const elapsed = Math.floor(nowMs) - bucket.atMs;
    if (elapsed > 0) {
      bucket.state = advance(bucket.state, { elapsed }, setupOf(bucket.rate)).state;
      bucket.atMs += elapsed;
    }
    const { isOnDemand } = asked;
    // What a table on demand grew to under another server only those routers know that were there.
    const grown = bucket.rate.isOnDemand ? bucket.rate.units : 0;
    const units = isOnDemand
      ? Math.max(asked.units, grown, bucket.peak.allowed(nowMs))
      : asked.units;
    if (units !== bucket.rate.units || isOnDemand !== bucket.rate.isOnDemand) {
      bucket.rate = { units, isOnDemand };
      const { bucketCap } = setupOf(bucket.rate);
      if (bucket.state.bucket > bucketCap) bucket.state = { ...bucket.state, bucket: bucketCap };
    }
    if (asked.seen !== undefined && asked.seen.run !== this.#run) lower(bucket, asked.seen);
    return bucket;
  }

  #begin({ bucket: id, units, isOnDemand, restarts, seen }: TokensAsk, nowMs: number): Bucket {
    const rate = { units, isOnDemand };
    const setup = setupOf(rate);
    const restartsLeft = Math.max(0, restartBudget - (restarts ?? 0));
    // A bucket that was seen goes on, and is no restart: it is lowered to that at once.
    const goesOn = seen !== undefined && seen.run !== this.#run;
    const state =
      restarts === undefined || goesOn
        ? init('server', setup)
        : restart({ restartsLeft }, setup).state;
    const peak = new Peak(nowMs, restarts !== undefined);
    const bucket = { state, rate, atMs: Math.floor(nowMs), peak };
    if (this.#buckets.size >= bucketsMax) this.#forgetOne();
    this.#buckets.set(id, bucket);
    return bucket;
  }

  /** The one that began first: whoever still needs it begins it anew. */
  #forgetOne(): void {
    for (const id of this.#buckets.keys()) {
      this.#buckets.delete(id);
      return;
    }
  }
}
