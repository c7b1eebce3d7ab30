/**
 * Decides which failures of a shard are the binding's known bugs, and counts them.
 *
 * Invariants:
 * - A failure of a single call is waived only if each of its faults is like one that a waiver of the
 *   same action recorded. A waiver that lists its steps covers no other step. One that lists its
 *   calls covers another only on probation.
 * - A race is waived only if it has the window (`distinct/raceWindow.ts`) of a waived schedule, which
 *   must have failed in this run as it did when it was saved.
 */
import { failingCall, type ReplayFailure } from '../../../../results/replay/failure.ts';
import { callFingerprint, stepFingerprint } from './failedSteps.ts';
import { areAlike, faultsOf, faultsText, type Fault, type FaultContext } from './faults.ts';
import type { Waiver } from './readWaivers.ts';
import { sum } from '../../../../base/collections/sum.ts';

/** What one waiver did in a run. */
export interface WaiverUse {
  readonly file: string;
  readonly reason: string;
  readonly action: string;
  readonly isRace: boolean;
  /** That of the saved failure. */
  readonly summary: string;
  /** Which failures it excuses. */
  readonly scope: string;
  readonly count: number;
  /** Whether the saved failure itself was run again, on its own model. */
  readonly isRepeated: boolean;
  readonly hasAnotherOrder: boolean;
}

interface Entry {
  readonly waiver: Waiver;
  readonly faults: readonly Fault[];
  /** The names of the windows of its race. */
  readonly windows: Set<string>;
  count: number;
  isRepeated: boolean;
}

export class Waivers {
  readonly #entries: ReadonlyMap<Waiver, Entry>;
  readonly #probationByCall = new Map<string, ReplayFailure>();
  readonly #context: FaultContext;

  constructor(
    readonly listed: readonly Waiver[],
    context: FaultContext,
  ) {
    this.#context = context;
    const entryOf = (waiver: Waiver): Entry => {
      const { failure, isRace } = waiver.evidence;
      const faults = faultsOf(failure as ReplayFailure, context, isRace);
      return { waiver, faults, windows: new Set(), count: 0, isRepeated: false };
    };
    this.#entries = new Map(listed.map((waiver) => [waiver, entryOf(waiver)]));
  }

  get hasApplied(): boolean {
    return this.listed.some((waiver) => this.countOf(waiver) > 0);
  }

  /** The excused failures whose calls must still pass after a shortest path. */
  get onProbation(): ReplayFailure[] {
    return [...this.#probationByCall.values()];
  }

  countOf(waiver: Waiver): number {
    return this.#entries.get(waiver)!.count;
  }

  covers(failure: ReplayFailure): boolean {
    return this.#covering(failure).length > 0;
  }

  /** Like `covers`, but also counts the failure. */
  excuse(failure: ReplayFailure): boolean {
    const entries = this.#covering(failure);
    for (const entry of entries) entry.count += 1;
    if (entries.length === 0) return false;
    const call = callFingerprint(failure.state, failingCall(failure));
    if (entries.every(({ waiver }) => waiver.calls?.has(call) === false))
      this.#probationByCall.set(call, failure);
    return true;
  }

  markRepeated(waiver: Waiver): void {
    this.#entries.get(waiver)!.isRepeated = waiver.isOwnModel;
  }

  /** Whether a repetition of the waiver's schedule has failed in the recorded way, and in no other. */
  isAsSaved(waiver: Waiver, failure: ReplayFailure): boolean {
    const { faults } = this.#entries.get(waiver)!;
    const found = faultsOf(failure, this.#context, waiver.evidence.isRace);
    return found.every((fault) => faults.some((each) => areAlike(each, fault)));
  }

  addWindow(waiver: Waiver, name: string): void {
    this.#entries.get(waiver)!.windows.add(name);
  }

  get uses(): WaiverUse[] {
    return Array.from(this.#entries.values(), ({ waiver, faults, count, isRepeated }) => {
      const { file, reason, evidence, hasAnotherOrder } = waiver;
      const { action, summary } = evidence.failure;
      const { isRace } = evidence;
      const scope = scopeText(waiver, faults);
      return { file, reason, action, isRace, summary, scope, count, isRepeated, hasAnotherOrder };
    });
  }

  #covering(failure: ReplayFailure): Entry[] {
    const { action, state, overlap, symptoms } = failure;
    const entries = [...this.#entries.values()];
    // Only the triage of schedules names symptoms before a failure is judged.
    if (symptoms !== undefined)
      return entries.filter(({ windows }) => windows.has(symptoms.join()));
    if (overlap !== undefined || state === undefined) return [];
    const candidates = entries.filter(
      ({ waiver: { evidence, steps } }) =>
        !evidence.isRace &&
        evidence.failure.action === action &&
        steps?.has(stepFingerprint(failure)) !== false,
    );
    if (candidates.length === 0) return [];
    const explanations = faultsOf(failure, this.#context, false).map((fault) =>
      candidates.filter(({ faults }) => faults.some((each) => areAlike(each, fault))),
    );
    return explanations.some(({ length }) => length === 0) ? [] : [...new Set(explanations.flat())];
  }
}

function scopeText({ evidence, steps, calls }: Waiver, faults: readonly Fault[]): string {
  if (evidence.isRace) return 'every race that interrupts a call between the same two steps';
  const which = (steps ?? calls) === undefined ? 'every step' : 'the recorded steps';
  return `${which} in which ${evidence.failure.action} ${faultsText(faults)}`;
}

/** Adds up the uses of several shards. */
export function mergeUses(uses: readonly WaiverUse[]): WaiverUse[] {
  return Array.from(Map.groupBy(uses, ({ file }) => file).values(), (parts) => ({
    ...parts[0]!,
    count: sum(parts, ({ count }) => count),
    isRepeated: parts.some(({ isRepeated }) => isRepeated),
  }));
}
