/**
 * Bounds a replica's log in memory while a member, a copy or the archive holds up truncation. It
 * moves ("evicts") the oldest entries to disk, from where they are read for whoever lacks them.
 * Each replica decides alone, and a healthy group evicts nothing.
 *
 * Invariant: An entry leaves memory only if it is durably committed here, and can be read back.
 */
import type { State } from '../../../protocol/paxos/membership/state.ts';
import type { CommandLog } from '../../../protocol/paxos/replication/commandLog.ts';
import { commandSize } from '../commandCodec.ts';
import { defaultLimits, defaultMemoryLimits } from '../limits.ts';
import type { Limits, MemoryLimits } from '../limits.ts';
import type { TruncationFloor } from '../truncationFloor.ts';
import type { EvictedLog } from './evictedLog.ts';

/** These last slots always stay, so that the no-ops of an idle group cause no work. */
export const residentSlotsMin = 8;
/**
 * The limit on size applies once truncation has not advanced for this many checks. A healthy group
 * under heavy load may exceed it, and should not write its entries twice.
 */
const stalledChecksMin = 3;

export interface EvictorOptions {
  readonly state: () => Pick<State, 'log' | 'commit'>;
  readonly floor: Pick<TruncationFloor, 'durableCommit' | 'droppableThrough'>;
  readonly evictedLog: EvictedLog;
  /** False while this replica itself needs its whole log. */
  readonly mayEvict: () => boolean;
  readonly evict: (through: number) => void;
  readonly limits: Limits | undefined;
}

/** At `atMs`, the slots up to `slot` could have been evicted. */
interface Sample {
  readonly slot: number;
  readonly atMs: number;
}

export class Evictor {
  readonly #options: EvictorOptions;
  readonly #limits: MemoryLimits & Pick<Limits, 'floorMs'>;
  #samples: Sample[] = [];
  #expiredThrough = 0;
  #droppableThrough = 0;
  #stalledChecks = 0;
  #nextCheckMs = 0;

  constructor(options: EvictorOptions) {
    this.#options = options;
    this.#limits = { ...defaultMemoryLimits, ...(options.limits ?? defaultLimits) };
  }

  /** Ticks before this time have nothing to do, unless the state changes. */
  get dueMs(): number {
    return this.#isWorthEvicting(this.#evictableThrough) ? this.#nextCheckMs : Infinity;
  }

  get #evictableThrough(): number {
    const { state, floor, mayEvict } = this.#options;
    const { log, commit } = state();
    return mayEvict() ? Math.min(commit, floor.durableCommit, log.length - residentSlotsMin) : 0;
  }

  #isWorthEvicting(slot: number): boolean {
    const { state, floor } = this.#options;
    return slot > state().log.base && slot > floor.droppableThrough;
  }

  tick(nowMs: number): void {
    const { state, evictedLog } = this.#options;
    const { log } = state();
    evictedLog.discardThrough(log.truncated);
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + this.#limits.floorMs;
    const evictable = this.#evictableThrough;
    if (!this.#isWorthEvicting(evictable)) {
      this.#samples = [];
      return;
    }
    this.#recordProgress({ slot: evictable, atMs: nowMs });
    const through = Math.min(evictable, Math.max(this.#expiredThrough, this.#lastExcessSlot(log)));
    if (evictedLog.isWriting || !this.#isWorthEvicting(through)) return;
    // What the disk has refused stays in memory, and the next check tries again.
    const evictWritten = (): void =>
      this.#options.evict(Math.min(evictedLog.lastSlot, this.#evictableThrough));
    evictedLog.write(log, through).then(evictWritten, evictWritten);
  }

  #recordProgress(sample: Sample): void {
    this.#samples.push(sample);
    while ((this.#samples[0]?.atMs ?? Infinity) <= sample.atMs - this.#limits.evictAfterMs)
      this.#expiredThrough = this.#samples.shift()!.slot;
    const { droppableThrough } = this.#options.floor;
    const hasAdvanced = droppableThrough > this.#droppableThrough;
    this.#stalledChecks = hasAdvanced ? 0 : this.#stalledChecks + 1;
    this.#droppableThrough = droppableThrough;
  }

  /** The last slot that must go for the log to fit the limit on size, or 0. */
  #lastExcessSlot(log: CommandLog): number {
    if (this.#stalledChecks < stalledChecksMin) return 0;
    let bytes = 0;
    for (let slot = log.length; slot > log.base; slot -= 1) {
      bytes += commandSize(log.at(slot));
      if (bytes > this.#limits.evictAfterBytes) return slot;
    }
    return 0;
  }
}
