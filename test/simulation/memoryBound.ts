/**
 * Checks that no replica's log grows in memory while the lasting faults stay the same, whether or not
 * its group can be healed. Time is divided into periods, each long enough to evict an entry.
 */
import { defaultMemoryLimits } from '../../src/services/replica/limits.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import type { Circumstances } from './obligations.ts';

/** The latest entries, which a replica may keep for any time. */
const recentSlots = 8;
/** For ticks, syncs and the drift of a clock. */
const marginMs = 2_000;

export class MemoryBound {
  checkCount = 0;
  readonly #circumstances: Circumstances;
  readonly #periodUs: number;
  #periodEndUs: number;
  /** Each replica's progress at the end of the last period. */
  readonly #earlier = new Map<Replica, { readonly commit: number; readonly length: number }>();

  constructor(circumstances: Circumstances) {
    const { times, events } = circumstances.region;
    const { evictAfterMs, hungSyncMs, floorMs, commitMs } = {
      ...defaultMemoryLimits,
      ...times.limits,
    };
    this.#circumstances = circumstances;
    this.#periodUs =
      1_000 * (Math.max(evictAfterMs, hungSyncMs) + 2 * floorMs + commitMs + marginMs);
    this.#periodEndUs = events.nowUs + this.#periodUs;
  }

  /** Call this often. Returns the violation, if any. */
  check(): string | undefined {
    const { events, machines } = this.#circumstances.region;
    if (events.nowUs < this.#periodEndUs) return undefined;
    this.#periodEndUs = events.nowUs + this.#periodUs;
    for (const { id, isRunning, node, state } of machines.values()) {
      // A replica evicts only the entries that its item store has made durable.
      if (!isRunning || node === undefined || state.areItemsHung) continue;
      for (const replica of node.replicas.values()) {
        const { group, commit, log, epoch } = replica.stateWithoutLeases;
        if (this.#hasGrown(id, replica))
          return `a log grows in memory: ${group.id} of group ${replica.group} holds the slots ${log.base + 1} to ${log.length}`;
        // A replica that rebuilds its items has yet to apply its log.
        if (epoch > 0 && replica.itemRebuild === undefined)
          this.#earlier.set(replica, { commit, length: log.length });
      }
    }
    return undefined;
  }

  #hasGrown(node: string, replica: Replica): boolean {
    const earlier = this.#earlier.get(replica);
    if (earlier === undefined) return false;
    this.checkCount += 1;
    const { region, outage } = this.#circumstances;
    const { log } = replica.stateWithoutLeases;
    // Nothing can move to a disk that hangs, so its replicas must take no more entries.
    if (!outage.works(node)) return log.length > earlier.length + recentSlots;
    return earlier.commit - log.base > recentSlots + region.times.limits.truncateAfterSlots;
  }
}
