/**
 * The coordinators' client for the transaction ledger, the replicated table that records each
 * transaction's state and decision. The ledger has dedicated replication groups, which are created
 * for a region's first transaction.
 *
 * The ledger keeps its own time, so no wall clock can expire an idempotency token early. The
 * requests ("steps") of many transactions share log entries, and a background step waits up to 100
 * ms to join one.
 *
 * Invariant: An idempotency token always maps to the same group.
 */
import { hash } from 'node:crypto';
import { groupOf, keyHashLength } from '../../storage/placement.ts';
import { sleep } from '../../platform/clock.ts';
import type { Clock } from '../../platform/clock.ts';
import { Unavailable } from '../requests/client.ts';
import type { StepClient } from './stepClient.ts';
import type { Answers, LedgerStep } from './steps.ts';

/**
 * Returns the ledger's groups, or undefined if they do not exist yet. If `shouldCreate` is true,
 * also requests their creation.
 */
export type FindLedger = (shouldCreate: boolean) => Promise<readonly number[] | undefined>;

const creationPollMs = 50;
const creationTimeoutMs = 10_000;

export const digestOf = (text: string): string =>
  hash('sha256', text, 'base64url').slice(0, keyHashLength);

export class Ledger {
  readonly #find: FindLedger;
  readonly #steps: StepClient;
  readonly #clock: Clock;
  #groups: readonly number[] | undefined;
  #creating: Promise<readonly number[]> | undefined;

  constructor(find: FindLedger, steps: StepClient, clock: Clock) {
    this.#find = find;
    this.#steps = steps;
    this.#clock = clock;
  }

  /** Returns the ledger's groups, or an empty list if the region has never had a transaction. */
  async groups(): Promise<readonly number[]> {
    return this.#groups ?? (await this.#lookUpGroups(false)) ?? [];
  }

  async #lookUpGroups(shouldCreate: boolean): Promise<readonly number[] | undefined> {
    const found = await this.#find(shouldCreate);
    return (this.#groups ??= found);
  }

  async #createGroups(): Promise<readonly number[]> {
    const deadlineMs = this.#clock.nowMs() + creationTimeoutMs;
    while (this.#clock.nowMs() < deadlineMs) {
      const groups = await this.#lookUpGroups(true);
      if (groups !== undefined) return groups;
      await sleep(this.#clock, creationPollMs);
    }
    throw new Unavailable(
      'the transaction ledger has no groups yet: is the control plane running?',
    );
  }

  /** Sends a step to the group of its token, and creates the ledger first if necessary. */
  async ask<S extends LedgerStep & { token: string }>(
    step: S,
    options?: { readonly isBackground: boolean },
  ): Promise<Answers[S['kind']]> {
    const groups =
      this.#groups ??
      (await (this.#creating ??= this.#createGroups().finally(() => (this.#creating = undefined))));
    return this.#steps.ask(step, () => groups[groupOf(step.token, groups.length) - 1]!, options);
  }
}
