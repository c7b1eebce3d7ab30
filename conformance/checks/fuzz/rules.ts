/** The judge of a cluster's states: a TLA+ spec of properties, and of goals that runs must reach. */
import type { Gap } from '../../base/verdict/findings.ts';
import type { Value } from '../../tla/engine/entry/values.ts';
import type { QuotedConjunct } from '../../tla/value/conjunct.ts';
import type { FlagModelRequest } from '../../project/config/flagModel/modelFlags.ts';

/** What a node shows of its state, as JSON. A field may be null, for "none". */
export type View = Readonly<Record<string, unknown>>;

export type EventKind =
  | 'deliver'
  | 'timer'
  | 'client'
  | 'fault'
  | 'change'
  | 'restart'
  | 'reconnect'
  | 'time';

/** A node's view after an event. It is reported only if the view, the time or `acknowledged` is new. */
export interface Observation {
  readonly kind: EventKind;
  readonly node: string;
  readonly view: View;
  /** The cluster's virtual time. */
  readonly nowMs: number;
  /** The values of the writes that the node has acknowledged to clients during this event. */
  readonly acknowledged: readonly number[];
}

export interface RuleViolation {
  /** The name of an invariant or action property. */
  readonly rule: string;
  /** What the rule demands, from its comment in the spec. */
  readonly description?: string;
  /** Finds the part of the rule that is false. This compiles code, so only a report should ask. */
  readonly explain?: () => RuleCause | undefined;
}

/** A rule's false conjunct, with those values of its operands and quantified variables that exist. */
export interface RuleCause {
  readonly conjunct: QuotedConjunct;
  readonly operands: readonly (Value | undefined)[];
  readonly witnesses: readonly { readonly name: string; readonly value: Value | undefined }[];
}

/** A rule or a goal that is not evaluated, because the view lacks these fields. */
interface SkippedFormula {
  readonly name: string;
  readonly fields: readonly string[];
  /** Whether it comes with a shipped spec, and so was not asked for by its name. */
  readonly isShipped: boolean;
}

export interface Rules {
  /** The name of a shipped spec, or the file name of the user's. */
  readonly name: string;
  /** Whether these are the rules of a consensus protocol, which promises that a majority serves. */
  readonly isConsensus?: boolean;
  /** The names of the rules that are checked. */
  readonly names: readonly string[];
  readonly skipped: readonly SkippedFormula[];
  /** The rules that do not apply to the cluster so far, such as those on witnesses. They are no gap. */
  readonly inapplicable?: readonly string[];
  /** The state predicates that the cfg lists under PROPERTIES, which apply only to the first state. */
  readonly initialOnly: readonly string[];
  /** The names in `skipped` that are goals. */
  readonly skippedGoals: readonly string[];
  /** The fields of the views that the checked rules select by name. */
  readonly fields: readonly string[];
  /** Whether a checked rule reads the set of acknowledged writes. */
  readonly readsAcknowledged: boolean;
  /** The user's definitions that depend on the state, but that no rule or goal uses. */
  readonly unused: readonly string[];
  /** For each goal, whether any state of any run has satisfied it. */
  readonly goals: ReadonlyMap<string, boolean>;
  /** The probable mistakes in the user's rules, given the views of all runs so far. */
  mistakes?(isComplete: boolean): readonly Gap[];
  /** Begins a run. Like `step`, it returns every rule that is violated, which is usually none. */
  start(views: ReadonlyMap<string, View>): readonly RuleViolation[];
  step(observation: Observation): readonly RuleViolation[];
}

export interface RulesRequest {
  /** `raft`, `log`, `leases`, or the absolute path of a spec. */
  readonly spec: string;
  /** The absolute path of a cfg. Default: the one beside the spec. */
  readonly config?: string | undefined;
  readonly modelFlags?: FlagModelRequest | undefined;
  readonly nodes: readonly string[];
  /** The fields that the nodes' views have. */
  readonly fields: readonly string[];
  /** Whether the search proposes changes of membership. */
  readonly hasChanges?: boolean;
  /** Operators to treat as goals, besides the spec's own. */
  readonly reach: readonly string[];
  readonly signal: AbortSignal;
  readonly jar?: string | undefined;
}
