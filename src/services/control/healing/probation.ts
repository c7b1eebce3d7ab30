/**
 * Remembers the links and nodes that have stalled a member. One that flaps looks healthy half of the
 * time, and each replica that was moved back to it would have to be replaced again. It is therefore
 * "on probation" until it has worked without interruption for a while.
 *
 * Until then its node gets a replica only if a failed member has no other replacement, or most members
 * lack the items, so it may have to copy the items in full. A disk without replicas is idle, and shows
 * a relapse only once it is used again. A node is also on probation if it falls silent again soon
 * after it has returned without a restart.
 *
 * Invariants:
 * - A probation doubles, up to an hour, whenever the fault returns soon after it.
 * - A restart ends the probations of a node, since it usually follows a repair.
 */
import type { RegionConfig } from '../../region/regionConfig.ts';
import { cutLinks } from './polledRegion.ts';
import type { StatusOf } from './polledRegion.ts';
import { findStalls } from './stalls.ts';

/** The first probation, as a multiple of the stall timeout. */
export const probationStallFactor = 3;
const probationMsMax = 3_600_000;
/** A fault is forgotten this long after its probation. */
export const relapseWindowMs = 600_000;

interface Fault {
  readonly nodes: readonly string[];
  readonly probationMs: number;
  lastSeenMs: number;
}

const linkKey = (a: string, b: string): string => JSON.stringify([a, b].sort());
const nodeKey = (node: string): string => JSON.stringify([node]);
const replicaKey = (group: number, node: string): string => JSON.stringify([node, group]);

export class Probation {
  readonly #stallMs: number;
  readonly #faults = new Map<string, Fault>();
  #cutSinceMs = new Map<string, number>();
  #nowMs = 0;

  constructor(stallMs: number) {
    this.#stallMs = stallMs;
  }

  /**
   * Must be called with every poll. A node that has just returned is not blamed, because its leader
   * may not have heard from it yet.
   */
  observe(
    region: RegionConfig,
    statusOf: StatusOf,
    hasJustReturned: (node: string) => boolean,
    nowMs: number,
  ): void {
    this.#nowMs = nowMs;
    const nodes = region.nodes.map(({ id }) => id);
    const cutOffNodes = new Set<string>();
    for (const { group, node, cause } of findStalls(region, statusOf)) {
      if (hasJustReturned(node)) continue;
      if (cause === 'link') cutOffNodes.add(node);
      if (cause === 'disk' && statusOf(node)?.diskSpeed !== undefined) this.blameNode(node, nowMs);
      if (cause === 'unknown') this.#blame(replicaKey(group, node), [node], nowMs);
    }
    for (const node of nodes) {
      const status = statusOf(node);
      if (status?.diskSpeed === 'hung') this.blameNode(node, nowMs);
      else if (status === undefined) this.#prolong(nodeKey(node));
    }
    const previousSinceMs = this.#cutSinceMs;
    this.#cutSinceMs = new Map();
    for (const ends of cutLinks(nodes, statusOf)) {
      const key = linkKey(...ends);
      this.#cutSinceMs.set(key, previousSinceMs.get(key) ?? nowMs);
      if (ends.some((node) => cutOffNodes.has(node))) this.#blame(key, ends, nowMs);
      else this.#prolong(key);
    }
    for (const [key, { lastSeenMs, probationMs }] of this.#faults)
      if (nowMs - lastSeenMs > probationMs + relapseWindowMs) this.#faults.delete(key);
  }

  blameNode(node: string, nowMs: number): void {
    this.#blame(nodeKey(node), [node], nowMs);
  }

  onRestart(node: string): void {
    for (const [key, { nodes }] of this.#faults) if (nodes.includes(node)) this.#faults.delete(key);
  }

  /** Whether a replica on `node` that is led from `leader` would depend on something on probation. */
  covers(group: number, node: string, leader: string): boolean {
    if (this.#faults.size === 0) return false;
    const keys = [nodeKey(node), replicaKey(group, node), linkKey(node, leader)];
    return keys.some((key) => this.#isActive(key));
  }

  get isAnyActive(): boolean {
    return [...this.#faults.keys()].some((key) => this.#isActive(key));
  }

  /** Whether the link is cut, but not yet for `withinMs`. */
  isCutRecent(a: string, b: string, withinMs: number = this.#stallMs): boolean {
    return this.#nowMs - (this.#cutSinceMs.get(linkKey(a, b)) ?? -Infinity) < withinMs;
  }

  #isActive(key: string): boolean {
    const fault = this.#faults.get(key);
    return fault !== undefined && this.#nowMs - fault.lastSeenMs < fault.probationMs;
  }

  #blame(key: string, nodes: readonly string[], nowMs: number): void {
    const earlier = this.#faults.get(key);
    let probationMs = earlier?.probationMs ?? probationStallFactor * this.#stallMs;
    if (earlier !== undefined && !this.#isActive(key))
      probationMs = Math.min(2 * probationMs, probationMsMax);
    this.#faults.set(key, { nodes, probationMs, lastSeenMs: nowMs });
  }

  /** Even a brief interruption starts a probation again. */
  #prolong(key: string): void {
    if (this.#isActive(key)) this.#faults.get(key)!.lastSeenMs = this.#nowMs;
  }
}
