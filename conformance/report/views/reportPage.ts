/**
 * The content of the HTML report, as plain data. Each command fills in the sections that apply to
 * it. Values are TLA+ text, and the renderer escapes everything.
 */
import type { Place } from '../../base/errors/diagnostic.ts';
import type { EntryTable } from './entryTables.ts';
import type { LogRejection, QuotedConjunct } from '../../tla/value/conjunct.ts';
import type { PartDifference } from '../../tla/value/rowDifference.ts';
import type { GivenStep, StepText } from '../../tla/value/stepText.ts';
import type { Span } from '../../tla/spec/syntax.ts';
import type { Status } from '../../results/status.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import type { ProofReport } from '../../results/schemas/proveReport.ts';
import type { ScheduleReport } from '../../results/schemas/schedule.ts';
import type { FalseGuard } from '../../results/schemas/validateReport.ts';
import type { FailureOrigin } from '../../results/failureOrigin.ts';
import type { GraphView } from '../../results/graphView.ts';
import type { HistorySample, HistoryView } from '../../results/history/evidence.ts';
import type { Drawings, HarnessFacts } from '../../results/verify/verifyRun.ts';
import type { CombinationsFacts } from '../../results/model/combinations.ts';

export type Fact = readonly [label: string, value: string];

export interface ReportPage extends PageSections {
  readonly title: string;
  /** Shown in the page's header, except for those without a value. */
  readonly facts: readonly Fact[];
  /** If present, the page itself has only failures, and all other sections belong to a protocol. */
  readonly overview?: Overview;
}

/** The first screen of the report of `bisim verify`. */
export interface Overview {
  /** Qualifies the verdict, as in "first tier only". */
  readonly scope: readonly string[];
  /** The result, in a sentence or two. */
  readonly lead: string;
  readonly protocols: readonly ProtocolView[];
  readonly notChecked: readonly Omission[];
  readonly sample?: HistorySample | undefined;
}

export interface Omission {
  readonly text: string;
  /** The command that runs the omitted checks. */
  readonly command?: string;
  readonly note?: string;
}

/** A row of the overview, and its collapsed details. */
export interface ProtocolView extends Status {
  readonly title: string;
  readonly note?: string;
  readonly cacheNote: string | undefined;
  /** The cells of the row. A column that is empty in every row is omitted. */
  readonly figures: Readonly<Record<keyof typeof figureTitles, readonly Figure[]>>;
  readonly facts: readonly Fact[];
  /** What the run left out of this protocol, in a sentence or two. Undefined if it left out nothing. */
  readonly unchecked: string | undefined;
  readonly omissions: readonly Omission[];
  /** The subjects of the gaps that concern it. */
  readonly subjects: readonly string[];
  readonly sections: PageSections;
}

export const figureTitles = {
  models: 'Models',
  states: 'Sum of states',
  checkers: 'Safety checked by',
  replayed: 'Transitions run on code',
  schedules: 'Scheduled runs',
  proofs: 'Proofs',
  sampled: 'Runs and histories',
  mutants: 'Mutants killed',
};

export interface Figure {
  readonly value: string;
  readonly note?: string;
  /** Highlights a figure that falls short of its column's claim. */
  readonly isShort?: boolean;
}

/** Content for the page of `bisim verify` that is too large to include in the JSON report. */
export interface ReportAttachments extends Drawings {
  readonly counterexamples: readonly BehaviourView[];
}

export interface PageSections {
  readonly models?: readonly ModelRow[];
  readonly proofs?: readonly ProofView[];
  readonly combinations?: readonly CombinationsFacts[];
  readonly harnesses?: readonly HarnessView[];
  readonly graphs?: readonly GraphView[];
  readonly coverage?: readonly CoverageRow[];
  readonly counterexamples?: readonly BehaviourView[];
  readonly histories?: readonly HistoryView[];
  readonly mutants?: readonly MutantView[];
}

export interface HarnessView extends HarnessFacts {
  /** How its runs are divided, if some count under another protocol. */
  readonly division?: string | undefined;
}

export interface ProofView extends ProofReport {
  readonly name: string;
}

export interface ModelRow extends Status {
  readonly name: string;
  /** How the model was searched, and by which checkers. */
  readonly search?: string;
  /** The number of distinct states. */
  readonly distinct: number;
  readonly depth: number;
  readonly edges?: number;
  readonly replayed?: number;
  readonly histories?: number;
  readonly seconds: number;
}

export interface CoverageRow {
  readonly group: string;
  readonly action: string;
  readonly edges: number;
  /** The number of the action's edges that the code took. */
  readonly reached: number;
}

/** What the spec says about a step. The explorer works it out, for its own page and for the report. */
export interface StepAccount {
  /**
   * The acting process, if an argument or `pc` identifies it. It selects the step's column in the
   * space-time diagram.
   */
  readonly process?: string | undefined;
  /** Messages that this step added to the network, and those on which it acted. */
  readonly sent?: readonly string[] | undefined;
  readonly received?: readonly string[] | undefined;
  /** Such as a violated invariant, a difference from the code, or rejection by the spec. */
  readonly problem?: string | undefined;
  /** Whether `problem` says only that something could not be evaluated. */
  readonly isUndecided?: boolean | undefined;
  /** The guards because of which the spec forbids the step. */
  readonly falseGuards?: readonly QuotedGuard[] | undefined;
  /** The constraints of the cfg that are false at this step. A check goes no further. */
  readonly falseConstraints?: readonly string[] | undefined;
}

export interface QuotedGuard {
  readonly text: string;
  readonly span: Span;
}

export interface StepView extends StepText, StepAccount {
  /** The number to show, if it is not the position from 1. The events of a cluster follow a step 0. */
  readonly number?: number;
  /** Describes a first state that need not be an initial state. */
  readonly label?: string;
  /** Names of the variables that this step changed. */
  readonly changed: readonly string[];
  /** The changed parts of those variables. Absent for the initial state, or if not computed. */
  readonly changes?: readonly ChangeView[];
  /**
   * Present if code and model diverge at this step. `parts` lists where their resulting states
   * differ, and the outer `model` says which state of the model was compared.
   */
  readonly apart?: {
    readonly model: string;
    readonly parts: readonly PartDifference[];
  };
}

/**
 * A change to one part of a variable. An added part has no `before`, and a removed one no `after`.
 */
export interface ChangeView {
  readonly variable: string;
  /** The path to the part, such as `log["r1"][2]`. For an element of a set, the path to the set. */
  readonly at: string;
  readonly isElement: boolean;
  readonly before?: string;
  readonly after?: string;
}

/**
 * A counterexample, a failing replay or a rejected trace, as a list of steps with their changes.
 */
export interface BehaviourView {
  readonly title: string;
  readonly reason: string;
  /** The reason says what the title says, so a text needs only the reason. */
  readonly isTitleInReason?: boolean;
  readonly steps: readonly StepView[];
  /** The title already says what the first line of `reason` does. */
  readonly hasSummaryInTitle?: boolean;
  /** The places and the advice of the problem that the behaviour shows. */
  readonly places?: readonly Place[];
  readonly next?: readonly string[] | undefined;
  /** The innermost false part of the violated property, in the last step. */
  readonly falseConjunct?: QuotedConjunct;
  /** The guard that forbids the last event of a recorded trace. */
  readonly falseGuard?: FalseGuard | undefined;
  /** For a cluster: the entries on which its nodes differ in the last step. */
  readonly entryTables?: readonly EntryTable[];
  /** Why a trace spec cannot follow its log beyond these steps. */
  readonly rejection?: LogRejection;
  /**
   * How an infinite behaviour continues: the last state repeats for ever (`stuttering`), or the
   * behaviour loops back to this step, counted from 1.
   */
  readonly lasso?: 'stuttering' | number;
  /** The step that closes the loop. */
  readonly back?: Pick<StepView, 'action' | 'args'>;
  /** The interleaving of calls that led to the failure. */
  readonly schedule?: ScheduleReport | undefined;
  /** The model that passed because models.json expects this violation of it. */
  readonly expectedBy?: string;
  /** The command that reproduces the behaviour. */
  readonly repeat?: string;
  /** The command that opens the behaviour in the explorer. */
  readonly explore?: string;
  /** Present if the explorer can open the behaviour. */
  readonly origin?: FailureOrigin | undefined;
  /** For the failure of a cluster, which has no model: the report that the explorer opens. */
  readonly fuzzReport?: FuzzReport;
  /** The path for the explorer, if it differs from `steps`. */
  readonly modelSteps?: readonly GivenStep[];
}

export interface MutantView {
  readonly id: string;
  readonly file: string;
  readonly edit?: string | undefined;
  readonly description: string;
  readonly verdict: 'killed' | 'survived' | 'equivalent' | 'error' | 'skipped';
  /** The check that killed the mutant, or was expected to. */
  readonly by: string;
  readonly reason: string;
}
