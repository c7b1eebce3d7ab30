/**
 * Customer-facing alarms: their rules, and which of them stand. What must hold: an alarm is raised at the first
 * look at which its rule holds, and does not come and go with every look.
 *
 * Alarms use a sliding window to fire promptly, and a 99% threshold so that a three-second failover
 * pages no one.
 */
import { availabilityOf, kinds, percent } from './counts.ts';
import type { Counts, Kind } from './counts.ts';
import type { RegionTrouble } from './report.ts';

/** A failover stops a group for less than a hundredth of five minutes. */
export const availabilityMin = 0.99;
/** Fewer say nothing, however few requests there were. */
const failedMin = 5;
export const silentMs = 60_000;
/** An alarm ends when its rule has not held for so long. */
export const calmMs = 60_000;
const endedMax = 20;

/**
 * By who observed it: the endpoints, for all tables or one; the clients of a table; the canary of a zone; the
 * endpoints that replicate to another region.
 */
const rules = ['service', 'table', 'clients', 'canary', 'silent', 'region'] as const;
export type Rule = (typeof rules)[number];

export interface Finding {
  readonly rule: Rule;
  /** A table, zone or region; '' for the service. */
  readonly subject: string;
  readonly kind?: Kind;
  readonly text: string;
}

export interface Alarm extends Finding {
  /** Both of the wall clock. */
  readonly sinceMs: number;
  readonly untilMs?: number;
}

const whose: Record<Exclude<Rule, 'silent' | 'region'>, (subject: string) => string> = {
  service: () => 'of the service',
  table: (table) => `of the table ${table}`,
  clients: (table) => `of the table ${table}, as its clients see them,`,
  canary: (zone) => `of the canary in ${zone}`,
};

/** `lately`: the counts of the last five minutes. */
export function failing(rule: keyof typeof whose, subject: string, lately: Counts): Finding[] {
  return kinds.flatMap((kind) => {
    const { requests, failed } = lately[kind];
    const share = availabilityOf(lately[kind]);
    if (failed < failedMin || share >= availabilityMin) return [];
    const text = `${kind}s ${whose[rule](subject)} are at ${percent(share)}: ${failed} of ${requests} failed in 5 min`;
    return { rule, subject, kind, text };
  });
}

export const silent = (zone: string): Finding => ({
  rule: 'silent',
  subject: zone,
  text: `the canary in ${zone} has stopped reporting`,
});

export function regionFailing({ region, lagMs, why }: RegionTrouble): Finding {
  const behind = `replication to it is ${Math.round(lagMs / 1_000)} s behind`;
  const state =
    why === undefined ? `responds, but ${behind}` : `is unreachable, and ${behind}: ${why}`;
  return { rule: 'region', subject: region, text: `the region ${region} ${state}` };
}

export class Alarms {
  /** The newest first. */
  ended: readonly Alarm[] = [];
  readonly #standing = new Map<string, { readonly alarm: Alarm; readonly heldMs: number }>();
  readonly #changed: (alarm: Alarm) => void;

  /** `changed` is told of each that is raised, and of each that ends. */
  constructor(changed: (alarm: Alarm) => void) {
    this.#changed = changed;
  }

  /** The widest first. */
  get standing(): readonly Alarm[] {
    const all = [...this.#standing.values()].map(({ alarm }) => alarm);
    return all.sort((a, b) => rules.indexOf(a.rule) - rules.indexOf(b.rule));
  }

  /** `found`: all whose rules hold now. */
  look(found: readonly Finding[], nowMs: number): void {
    for (const finding of found) {
      const key = `${finding.rule} ${finding.subject} ${finding.kind}`;
      const before = this.#standing.get(key)?.alarm;
      const alarm = { ...finding, sinceMs: before?.sinceMs ?? nowMs };
      this.#standing.set(key, { alarm, heldMs: nowMs });
      if (before === undefined) this.#changed(alarm);
    }
    for (const [key, { alarm, heldMs }] of this.#standing) {
      // The clock may have been set back.
      if (Math.abs(nowMs - heldMs) < calmMs) continue;
      const ended = { ...alarm, untilMs: nowMs };
      this.#standing.delete(key);
      this.ended = [ended, ...this.ended].slice(0, endedMax);
      this.#changed(ended);
    }
  }
}
