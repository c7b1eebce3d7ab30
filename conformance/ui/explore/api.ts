// The API of the explorer, a web page in which a user steps through a TLA+ model and, optionally,
// through code that implements it. The server implements the API over HTTP, and an offline page
// implements it locally. All data is JSON, and values are TLA+ text.

import type { StepView } from '../../report/views/reportPage.ts';
import type { ScheduleReport } from '../../results/schemas/schedule.ts';
import type { Span } from '../../tla/spec/syntax.ts';
import type { Conjunct } from '../../tla/value/conjunct.ts';
import type { StateText } from '../../tla/value/stepText.ts';

/**
 * A node of the tree of visited paths. 0 is the root, whose children are the first states of the
 * paths.
 */
export type NodeId = number;

export type { StateText };

/** Identifies a step by its content, so that a path survives edits of the spec and fits in a URL. */
export type StepKey = string;

export interface Overview {
  readonly title: string;
  /** Incremented by each successful reload, which invalidates all node ids. */
  readonly revision: number;
  /** Why the latest reload failed. The previous model stays in use. */
  readonly error?: string | undefined;
  readonly variables: readonly string[];
  /** Module texts by name. */
  readonly sources: Readonly<Record<string, string>>;
  /** Whether an implementation runs alongside the model. */
  readonly hasCode: boolean;
  /**
   * The expressions that are watched initially. An offline page can evaluate only these and
   * `definitions`.
   */
  readonly watches: readonly string[];
  /**
   * The names of the spec's variables and state definitions, which are already compiled as
   * expressions.
   */
  readonly definitions: readonly string[];
  readonly isOffline: boolean;
  /**
   * Saved paths that the user can open, such as counterexamples. The first one is opened at
   * startup.
   */
  readonly scenarios: readonly {
    readonly title: string;
    readonly description: string;
    readonly schedule?: ScheduleReport | undefined;
  }[];
  /** The scenario that the server opened last, for any of its pages. */
  readonly scenario?: number | undefined;
}

/**
 * A step without its state, its changes and its differences from the code (`apart`), so that long
 * paths stay small.
 */
export interface PathStep extends Omit<StepView, 'state' | 'changes' | 'apart'> {
  readonly node: NodeId;
  readonly key: StepKey;
  /** Whether `problem` includes an error of the code. */
  readonly hasCodeError?: boolean;
  /** Whether a saved failure ends at this step. */
  readonly isSavedFailure?: boolean;
}

export interface ExplorerPath {
  readonly steps: readonly PathStep[];
  /**
   * For an infinite path: the last state repeats for ever, or it loops back to this step (from 1).
   */
  readonly lasso?: 'stuttering' | number | undefined;
  /** Why the path is shorter than requested, or what fails at its end. */
  readonly note?: string | undefined;
}

export interface FalseGuard {
  readonly span: Span;
  readonly args: StepView['args'];
}

export interface ActionStatus {
  readonly name: string;
  readonly span: Span;
  readonly isEnabled: boolean;
  /** The guards that are false. For an enabled action, these rule out its other arguments. */
  readonly falseGuards: readonly FalseGuard[];
  readonly firstPage?: Awaited<ReturnType<ExplorerApi['successors']>> | undefined;
  readonly error?: string | undefined;
}

/** The innermost false part of a violated property. */
export interface FalsePart extends Pick<Conjunct, 'text' | 'values' | 'witnesses' | 'outlier'> {
  readonly span: Span;
}

export interface NodeView {
  /** Undefined at the root, whose only action is the initial predicate. */
  readonly step?: StepView | undefined;
  /**
   * The state of the code under test, as its binding reports it. `step.apart` lists its differences
   * from the model.
   */
  readonly code?: { readonly state?: StateText; readonly error?: string } | undefined;
  readonly invariants: readonly {
    readonly name: string;
    readonly span: Span;
    readonly result: Evaluation;
    readonly falsePart?: FalsePart | undefined;
  }[];
  readonly actions: readonly ActionStatus[];
  /** Steps that the code takes here although the spec forbids them. */
  readonly codeOnly: readonly Successor[];
  /** A note that says why `codeOnly` may be incomplete. */
  readonly unchecked?: string | undefined;
}

export interface Successor extends Omit<StepView, 'state' | 'apart'> {
  readonly key: StepKey;
}

export type Evaluation = { readonly value: string } | { readonly error: string };

export interface SearchResult {
  /** The status is `exhausted` only if every state reachable from the start was examined. */
  readonly status: 'running' | 'found' | 'exhausted' | 'limit';
  readonly states: number;
  /** What was found, which limit applied, or what the search did not check. */
  readonly note?: string | undefined;
  /** The steps after the start. */
  readonly path?: ExplorerPath | undefined;
}

export interface Rerun {
  /** The status is `recording` if there is no code to run. */
  readonly status: 'fails' | 'passes' | 'unknown' | 'recording';
  /** What failed, what was not checked, or why there is no verdict. */
  readonly note?: string | undefined;
  /** The schedule under which the code fails now. */
  readonly schedule?: ScheduleReport | undefined;
}

/** Each method rejects with an Error whose message is meant for the user. */
export interface ExplorerApi {
  /**
   * With `wait`, this is a long poll: it returns when `revision` or `error` differs from it, or
   * after a few seconds.
   */
  overview(request: { wait?: Pick<Overview, 'revision' | 'error'> }): Promise<Overview>;
  /**
   * Opens a scenario. If it uses another model, switches to that model, which starts a new
   * revision.
   */
  scenario(request: { index: number }): Promise<ExplorerPath>;
  /** Runs the schedule of the open scenario on the code. */
  rerun(request: { index: number }): Promise<Rerun>;
  /** Takes as many of the steps as are possible, and returns the steps taken. */
  follow(request: {
    from: NodeId;
    keys: readonly StepKey[];
    /** Lets a server save a round trip by adding the last step's `view` with this limit. */
    limit?: number;
  }): Promise<ExplorerPath & { readonly view?: NodeView }>;
  /** With `limit`, a server includes each enabled action's `firstPage`, which saves round trips. */
  view(request: { node: NodeId; limit?: number | undefined }): Promise<NodeView>;
  successors(request: {
    node: NodeId;
    action: string;
    offset: number;
    limit: number;
  }): Promise<{ readonly items: readonly Successor[]; readonly hasMore: boolean }>;
  evaluate(request: {
    expression: string;
    nodes: readonly NodeId[];
  }): Promise<readonly Evaluation[]>;
  /**
   * Without a goal, looks for a violation. Each call works briefly, so repeat it while the status
   * is `running`.
   */
  search(request: { from: NodeId; goal?: string }): Promise<SearchResult>;
  /** The server writes `file` within the project. An offline page returns `text` to download. */
  save(request: {
    node: NodeId;
    format: 'itf' | 'vitest';
    file: string;
  }): Promise<{ readonly file: string; readonly text?: string }>;
}

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);
