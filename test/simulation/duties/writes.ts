/**
 * Checks the age of the writes that a leader accepts. A mistake applies a write twice only if a retry
 * arrives just after its idempotency token was evicted.
 *
 * Invariants:
 * - A write is not accepted after the deadline in its request.
 * - The leader never overstates what was chosen at the write's first attempt.
 */
import type { Request, Validity } from '../../../src/services/requests/requestCodec.ts';
import type { Host } from '../replicaStarts.ts';
import type { Duty, TakenStep, Violation } from './duty.ts';

const unlimited: Validity = { firstAttemptMs: Infinity, untilMs: Infinity };

export class WriteDuty implements Duty {
  readonly #host: Host;
  /** The replica's commit index over time. The first also bounds the time before its start. */
  readonly #commits: { readonly atMs: number; readonly commit: number }[];
  /** By token. One frame may hold several attempts, so these are the latest times of any. */
  readonly #validities = new Map<string, Validity>();

  constructor(host: Host, commit: number) {
    this.#host = host;
    this.#commits = [{ atMs: -Infinity, commit }];
  }

  onRequestArrived({ op, validity = unlimited }: Request): void {
    if (!('token' in op)) return;
    const earlier = this.#validities.get(op.token) ?? validity;
    this.#validities.set(op.token, {
      firstAttemptMs: Math.max(earlier.firstAttemptMs, validity.firstAttemptMs),
      untilMs: Math.max(earlier.untilMs, validity.untilMs),
    });
  }

  /** A request's times include any that the node's clock has missed, which only makes them later. */
  onStep({
    action,
    args: { call = '', chosenAtCallStart = Infinity },
    before,
    after,
  }: TakenStep): Violation {
    const { clock } = this.#host.proc;
    if (after.commit > before.commit)
      this.#commits.push({ atMs: clock.nowMs(), commit: after.commit });
    if (action !== 'Put') return undefined;
    const { firstAttemptMs, untilMs } = this.#validities.get(call) ?? unlimited;
    if (untilMs === Infinity) return undefined;
    if (clock.nowMs() > untilMs)
      return `accepts ${call} ${clock.nowMs() - untilMs} ms after its deadline`;
    const { commit } = this.#commits.findLast(({ atMs }) => atMs <= firstAttemptMs)!;
    if (chosenAtCallStart <= commit) return undefined;
    return `assumes that ${chosenAtCallStart} slots were chosen at the first attempt of ${call}, when it had committed ${commit}`;
  }
}
