/**
 * Decides whether one partition (the operations of one key) is linearizable. It first tries two
 * shortcuts that need no search: Gibbons and Korach's algorithm for unique values, which looks for
 * two values whose time intervals ("zones") conflict (zones.ts), and a sweep for impossible reads
 * (staleReads.ts). A hash collision can make the search report a false violation, so every
 * violation is confirmed with a second seed.
 */
import type { Machine, Partition } from '../model.ts';
import { narrowIntervals, type NarrowedPartition } from './narrow.ts';
import { LinearizationSearch, type SearchVerdict } from './search.ts';
import { findStaleRead, type StaleRead } from './staleReads.ts';
import type { Switches } from './switches.ts';
import type { Coroutine } from '../coroutine.ts';
import { findZoneClash, type ZoneClash } from './zones.ts';

const confirmationSeedMask = 0x5bd1e995;
/** The number of search steps between two yields. */
const sliceSteps = 1000;

export class PartitionDecision {
  readonly partition: Partition;
  readonly machine: Machine;
  readonly #switches: Switches;
  readonly #seed: number;
  #verdict: SearchVerdict | undefined;
  #search: LinearizationSearch | undefined;
  #narrowed: NarrowedPartition | undefined;
  #isConfirming = false;
  #earlierSteps = 0;
  staleRead: StaleRead | undefined;
  zoneClash: ZoneClash | undefined;

  private constructor(partition: Partition, machine: Machine, switches: Switches, seed: number) {
    this.partition = partition;
    this.machine = machine;
    this.#switches = switches;
    this.#seed = seed;
  }

  /** Creates a decision and tries the shortcuts. The search starts only when `run` is called. */
  static *create(
    partition: Partition,
    machine: Machine,
    switches: Switches,
    seed: number,
  ): Coroutine<PartitionDecision> {
    const decision = new PartitionDecision(partition, machine, switches, seed);
    decision.#verdict = yield* decision.#tryShortcuts();
    return decision;
  }

  get steps(): number {
    return this.#earlierSteps + (this.#search?.steps ?? 0);
  }

  get memoryBytes(): number {
    // The partition and its machine take an estimated 48 bytes per operation.
    return (this.#search?.memoryBytes ?? 0) + 48 * this.partition.rows.length;
  }

  /** The search, or undefined if it has not been needed. */
  get search(): LinearizationSearch | undefined {
    return this.#search;
  }

  /**
   * Returns the rows of the longest-reaching legal prefix of a linearization that the search has
   * found.
   */
  bestRows(): number[] {
    const { rows } = this.#narrowed?.partition ?? this.partition;
    return Array.from(this.#search?.best ?? [], (op) => rows[op] as number);
  }

  /**
   * The search, if it has found a violation without pruning any legal order. Its best order then
   * reaches as far as any can. Pruning needs `machine.known`.
   */
  get exhaustedSearch(): LinearizationSearch | undefined {
    const isExhausted = this.#verdict === 'violation' && this.machine.known === undefined;
    return isExhausted ? this.#search : undefined;
  }

  /** Continues the search for about `steps` steps. */
  *run(steps: number): Coroutine<SearchVerdict> {
    if (this.#verdict !== undefined) return this.#verdict;
    if (this.#search === undefined) {
      this.#search = yield* this.#startSearch(this.#seed);
      yield;
    }
    let verdict = this.#search.run(Math.min(steps, sliceSteps));
    for (
      let remaining = steps - sliceSteps;
      verdict === 'paused' && remaining > 0;
      remaining -= sliceSteps
    ) {
      yield;
      verdict = this.#search.run(Math.min(remaining, sliceSteps));
    }
    if (verdict === 'paused') return 'paused';
    if (verdict === 'ok' || this.#isConfirming) {
      this.#verdict = verdict;
      return verdict;
    }
    this.#isConfirming = true;
    this.#earlierSteps += this.#search.steps;
    this.#search = yield* this.#startSearch(this.#seed ^ confirmationSeedMask);
    return yield* this.run(steps);
  }

  *#startSearch(seed: number): Coroutine<LinearizationSearch> {
    const { partition, machine } = this;
    this.#narrowed ??= this.#switches.narrowing
      ? yield* narrowIntervals(partition, machine)
      : { partition, machine };
    return yield* LinearizationSearch.create(
      this.#narrowed.partition,
      this.#narrowed.machine,
      this.#switches,
      seed,
    );
  }

  *#tryShortcuts(): Coroutine<SearchVerdict | undefined> {
    const { uniqueValues, staleReads } = this.#switches;
    const zoneClash = uniqueValues ? yield* findZoneClash(this.partition, this.machine) : undefined;
    // Null proves the partition linearizable. Undefined means that the algorithm does not apply.
    if (zoneClash === null) return 'ok';
    this.zoneClash = zoneClash;
    if (staleReads) this.staleRead = yield* findStaleRead(this.partition, this.machine);
    return zoneClash === undefined && this.staleRead === undefined ? undefined : 'violation';
  }
}
