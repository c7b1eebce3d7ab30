// Breadth-first search through one event: its silent steps, and each action that it is composed of.

import type { State } from '../engine/actionProgram.ts';
import { spend } from '../engine/value/budget.ts';
import { mix } from '../engine/value/hash.ts';
import { hashOf } from '../engine/value/value.ts';
import type { Requirement } from '../spec/requirements.ts';
import { isSame } from './matching.ts';
import type { RecordedSteps } from './recordedSteps.ts';
import type { ResolvedEvent } from './tracePlan.ts';

export interface Position {
  readonly state: State;
  /** The state before the event's first action. */
  readonly base?: State;
  /** The number of silent steps since the previous event. */
  readonly silent: number;
  /** The first requirement that was violated on the way here. */
  readonly violated?: Requirement | undefined;
}

/** Keeps the first of the items whose rows are equal. */
export function distinct<T>(items: readonly T[], rowOf: (item: T) => State): readonly T[] {
  if (items.length < 2) return items;
  const seen = new Map<number, State[]>();
  return items.filter((item) => {
    const row = rowOf(item);
    const hash = row.reduce<number>((sum, value) => mix(hashOf(value), sum), row.length);
    const alike = seen.get(hash) ?? [];
    const equalsRow = (other: State): boolean =>
      other.length === row.length && other.every((value, i) => isSame(value, row[i]!));
    if (alike.some(equalsRow)) return false;
    seen.set(hash, [...alike, row]);
    return true;
  });
}

const rowOf = ({ state, base = [], silent, violated }: Position): State => [
  ...state,
  ...base,
  silent,
  violated !== undefined,
];

export class EventSearch {
  constructor(
    private readonly steps: RecordedSteps,
    /** A diagnosis continues past violated requirements, to see whether they cause the rejection. */
    private readonly keepsUnsafe = false,
  ) {}

  /** The positions from which the event's last action starts, or an earlier one that is never enabled. */
  approach(
    event: ResolvedEvent,
    from: readonly State[],
  ): { part: number; positions: readonly Position[] } {
    let positions = this.#withSilent(from.map((state) => ({ state, silent: 0 })));
    let part = 0;
    for (; part < event.steps.length - 1; part++) {
      const call = event.steps[part]!;
      const next = positions.flatMap((at) =>
        this.#moved({ ...at, base: at.base ?? at.state }, this.steps.after(call, at.state)),
      );
      if (next.length === 0) break;
      positions = this.#withSilent(distinct(next, rowOf));
    }
    return { part, positions };
  }

  /** The ends of all the ways in which the event matches. */
  through(event: ResolvedEvent, from: readonly State[]): readonly Position[] {
    const { steps } = this;
    const { part, positions } = this.approach(event, from);
    if (part < event.steps.length - 1) return [];
    return positions.flatMap((at) => {
      const base = at.base ?? at.state;
      const results = steps.after(event.steps[part]!, at.state);
      return this.#moved(
        { ...at, base },
        results.filter((next) => steps.fits(event, base, next)),
      );
    });
  }

  #moved(from: Position, successors: readonly State[]): readonly Position[] {
    spend(successors.length + 1);
    return successors
      .map((state) => ({
        ...from,
        state,
        violated: from.violated ?? this.steps.violatedBy(from.state, state),
      }))
      .filter(({ violated }) => this.keepsUnsafe || violated === undefined);
  }

  #withSilent(positions: readonly Position[]): readonly Position[] {
    const { silent, silentMax } = this.steps.plan.rules;
    if (silent.length === 0 || positions.length === 0) return positions;
    const next = positions
      .filter((at) => at.silent < silentMax)
      .flatMap((at) =>
        this.#moved({ ...at, silent: at.silent + 1 }, this.steps.silentlyAfter(at.state)),
      );
    return [...positions, ...this.#withSilent(distinct(next, rowOf))];
  }
}
