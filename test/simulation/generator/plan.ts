/**
 * The options of a generated run, as plain data. A seed draws them, and the default tier keeps some in
 * chosenPlans.ts, where no change of the generator can reshuffle them.
 */
import type { Limits } from '../../../src/services/replica/limits.ts';
import type { FaultKind } from '../faults.ts';
import type { LastingKind } from '../lastingFaults.ts';
import type { Target } from '../outageSteps.ts';
import type { Loss } from '../soleSource.ts';
import type { Trigger } from '../traps.ts';

/**
 * Key-value clients run in all of them. `changes` and `copies` keep replacing members, and `splits`
 * keeps the keys in a table that splits. `throttled` also charges more than that table can pay.
 */
export type WorkloadKind =
  | 'keys'
  | 'changes'
  | 'copies'
  | 'splits'
  | 'throttled'
  | 'tables'
  | 'transactions';

export interface Shape {
  readonly groups: number;
  readonly members: number;
  readonly logHosts: number;
  readonly hasSpareNode: boolean;
  readonly controlPlanes: number;
  readonly leaseMs: number;
}

/** What every other choice may depend on. */
export interface Setting extends Shape {
  readonly workload: WorkloadKind;
}

export type Action =
  | 'endOldestFault'
  | 'endAllFaults'
  | 'pauseClients'
  | 'linger'
  | 'handOvers'
  | 'rebuild'
  | 'wipe'
  | 'rotLog'
  | 'split'
  | 'promoteLogHosts'
  | 'drain'
  | 'restartNodes'
  | 'restartControlPlanes';

/** An action, or a lasting fault with its target, such as `diskHung leader`. */
export type StepName = Action | `${LastingKind} ${Target}`;

/** The background activities: see background.ts. */
export type Background = 'lastRelease' | 'tableChurn' | 'autoSplits';

export interface Plan extends Setting {
  readonly limits: Partial<Limits>;
  readonly clients: number;
  readonly thinkTimeUs: number;
  readonly valueBytes: number;
  /** Whether each step of a replica is checked against the specs. */
  readonly held: boolean;
  /** Throughout the run, one poll message in five is late by up to this long. */
  readonly pollDelayUs: number;
  /** Throughout the run, the nodes' timers are late by up to this long. */
  readonly timerDelayUs: number;
  readonly background?: readonly Background[];
  /** The brief faults strike for this long, some of them at one of the messages in `triggers`. */
  readonly faultsUs: number;
  readonly faults: readonly FaultKind[];
  readonly triggers: readonly Trigger['type'][];
  /** One more fault, which the leader suffers for most of that time. */
  readonly longFault?: FaultKind | undefined;
  /** What follows the brief faults. Without stages, one plain fault outlasts them. */
  readonly stages: readonly (readonly StepName[])[];
  /** Whether that plain fault begins amid the brief ones. */
  readonly lastsFromMidway?: boolean;
  /** What a member loses before that fault ends, while only one source can supply its items. */
  readonly soleSourceLoss?: Loss | undefined;
}

export interface ChosenRun {
  /** The seed with which the plan was chosen, which decides its timing. */
  readonly seed: number;
  readonly plan: Plan;
}
