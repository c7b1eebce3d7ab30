// Implements the explorer's API for one model: stepping through its states, evaluating expressions,
// searching, and comparing it with the code under test. Visited paths form a tree, with one node
// per step. This file imports no Node module, because both the server and the offline page run it.

import {
  messageOf,
  type Evaluation,
  type ExplorerApi,
  type NodeId,
  type NodeView,
  type Overview,
  type ExplorerPath,
  type PathStep,
  type Rerun,
  type SearchResult,
  type StepKey,
  type Successor,
} from '../api.ts';
import {
  falseGuardsOf,
  initialStatus,
  successorPage,
  surveyAction,
  uncheckedCalls,
  type ActionSurvey,
} from './actions.ts';
import { AllowedSteps } from './allowedSteps.ts';
import type { CodeUnderTest, PathNode } from './codeUnderTest.ts';
import { Comparison } from './comparison.ts';
import { Model, type ModelData, type State } from './model.ts';
import { type Compiled } from '../../../tla/expression/unit.ts';
import { Expressions, type Compile } from './expressions.ts';
import type { ImportedPath, PathVerdict, Scenario } from './importedPath.ts';
import { evaluationLimits, limitMessage, tryEvaluate } from '../../../tla/expression/limits.ts';
import {
  matchingSteps,
  matchPath,
  stepOutsideSpec,
  patternOf,
  importNote,
  missingPart,
  type MatchedStep,
} from './matchPath.ts';
import type { TraceModel } from '../../../project/config/traceModel.ts';
import type { StepAccount } from '../../../report/views/reportPage.ts';
import { guardText, sourceLines } from '../spanText.ts';
import { neededMessages } from './neededMessages.ts';
import { pathItf } from './pathItf.ts';
import { Presenter } from './presenter.ts';
import { ExplorerSearch } from './search.ts';
import { findStep, isOutsideSpecKey } from './stepKey.ts';
import { Tree, treeKey, type TreeNode } from './tree.ts';

export interface ExplorerOptions {
  readonly model: Compiled<ModelData>;
  readonly title: string;
  readonly sources: Overview['sources'];
  readonly watches?: readonly string[] | undefined;
  /** Absent in an offline page, which has `precompiled` expressions instead. */
  readonly compile?: Compile | undefined;
  readonly precompiled?: readonly Compiled[];
  readonly code?: CodeUnderTest | undefined;
  readonly scenarios?: readonly Scenario[] | undefined;
  /** What a saved path says about its model. Absent if no path will be saved. */
  readonly savedAs?: TraceModel | undefined;
  /** The limit on the states of one search. Default: a million. */
  readonly statesMax?: number;
}

type Request<Method extends keyof ExplorerApi> = Parameters<ExplorerApi[Method]>[0];

const pageMax = 1_000;
const rejectedStateNote = 'Actions, invariants and expressions refer to the rejected state.';
const unreproducedNote =
  'Not reproduced here: it is fixed, or needs a check that only bisim replay makes.';
const scheduleNote = 'Only the schedule above can reproduce it.';

export class Explorer implements ExplorerApi {
  readonly #model: Model;
  readonly #presenter: Presenter;
  readonly #tree: Tree;
  readonly #expressions: Expressions;
  readonly #allowedSteps: AllowedSteps;
  readonly #comparison: Comparison | undefined;
  /**
   * Properties that have exceeded the time limit once. They are skipped, or a long path would wait
   * at every step.
   */
  readonly #timedOutProperties = new Set<string>();
  /** The last nodes of saved failures that only their schedules reproduce, and their unobserved variables. */
  readonly #scheduleEnds = new WeakMap<TreeNode, readonly string[]>();
  /** How the imported paths that are infinite continue, by their last nodes. */
  readonly #lassos = new Map<NodeId, ExplorerPath['lasso']>();
  readonly #failureEnds = new Set<TreeNode>();
  #search: { readonly request: string; readonly run: ExplorerSearch } | undefined;
  readonly #options: ExplorerOptions;

  constructor(options: ExplorerOptions) {
    this.#options = options;
    this.#model = new Model(options.model);
    this.#presenter = new Presenter(this.#model.data.variables, this.#model.data.pickedFrom);
    this.#tree = new Tree(this.#presenter);
    this.#expressions = new Expressions(this.#model, options.compile);
    for (const compiledExpressions of options.precompiled ?? [])
      this.#expressions.add(compiledExpressions);
    this.#allowedSteps = new AllowedSteps(this.#model, options.code?.running);
    this.#comparison =
      options.code &&
      new Comparison(options.code, this.#model, this.#presenter, this.#allowedSteps);
    const [first] = matchingSteps(this.#model, undefined, { args: [], state: [] }).steps;
    if (first)
      this.#presenter.identifyProcesses(
        first.state,
        this.#surveyActions(first.state).flatMap(({ calls }) => calls),
      );
  }

  async overview(_request?: Request<'overview'>): Promise<Overview> {
    const { title, sources, watches = [], scenarios = [], code, compile } = this.#options;
    const { variables, expressions } = this.#model.data;
    return {
      title,
      revision: 0,
      variables,
      sources,
      hasCode: code !== undefined,
      watches,
      definitions: expressions.map(({ name }) => name),
      isOffline: compile === undefined,
      scenarios: scenarios.map((each) => ({
        title: each.title,
        description: each.description,
        schedule: each.schedule,
      })),
    };
  }

  async scenario({ index }: Request<'scenario'>): Promise<ExplorerPath> {
    const scenario = this.#options.scenarios?.[index];
    if (scenario === undefined) throw new Error(`There is no scenario ${index}.`);
    return this.importPath(scenario);
  }

  /** Only the server can run a schedule. */
  async rerun(_request: Request<'rerun'>): Promise<Rerun> {
    return { status: 'recording' };
  }

  /**
   * Adds a saved path to the tree. Steps that the spec does not allow are kept, and marked with a
   * problem.
   */
  async importPath(path: ImportedPath): Promise<ExplorerPath> {
    const note = importNote(path, this.#model.data.variables);
    return { steps: await this.#toPathSteps(this.#import(path)), lasso: path.lasso, note };
  }

  async follow({ from, keys }: Request<'follow'>): Promise<ExplorerPath> {
    const start = this.#tree.node(from);
    const nodes: TreeNode[] = [];
    let note: string | undefined;
    for (const key of keys) {
      const child = await this.#findChild(nodes.at(-1) ?? start, key);
      if (typeof child === 'string') {
        note = `The path ends after ${nodes.length} of its ${keys.length} states: ${child}.`;
        break;
      }
      if (child.key !== key)
        note = 'The spec has changed: the same actions now lead to other states.';
      nodes.push(child);
    }
    return { steps: await this.#toPathSteps(nodes), note };
  }

  async view(request: Request<'view'>): Promise<NodeView> {
    const node = this.#tree.node(request.node);
    if (node === undefined)
      return { invariants: [], actions: [initialStatus(this.#model)], codeOnly: [] };
    const unobserved = this.#scheduleEnds.get(node) ?? [];
    if (unobserved.length > 0) return this.#partialView(node, unobserved);
    const { step, parent, label } = node;
    const surveys = this.#surveyActions(step.state);
    const comparison = this.#scheduleEnds.has(node)
      ? undefined
      : await this.#comparison?.compareAt(node);
    const state = comparison?.modelState ?? step.state;
    const stepView = this.#presenter.step(parent?.step.state, { ...step, state });
    const view = {
      step: {
        ...stepView,
        received: this.#received(node, stepView),
        ...(label !== undefined && { label }),
        ...(comparison?.differences && { apart: comparison.differences }),
      },
      code: comparison && {
        ...(comparison.code.note && { error: comparison.code.note }),
        ...comparison.code,
      },
      invariants: this.#evaluateProperties(node),
      actions: surveys.map(({ status }) => status),
      unchecked:
        (comparison &&
          [comparison.modelState && rejectedStateNote, uncheckedCalls(surveys)]
            .filter(Boolean)
            .join(' ')) ||
        undefined,
    };
    try {
      const forbidden = await this.#forbiddenSteps(node, surveys);
      return { ...view, codeOnly: forbidden.map((each) => this.#successor(step.state, each)) };
    } catch (error) {
      return { ...view, code: { ...view.code, error: messageOf(error) }, codeOnly: [] };
    }
  }

  /** The node has earlier values in place of the unobserved ones, so nothing is evaluated in it. */
  #partialView({ step, parent }: TreeNode, unobserved: readonly string[]): NodeView {
    const view = this.#presenter.step(parent?.step.state, step);
    const observed = Object.entries(view.state).filter(([name]) => !unobserved.includes(name));
    return {
      step: { ...view, state: Object.fromEntries(observed) },
      invariants: [],
      actions: [],
      codeOnly: [],
      unchecked: `Not observed after the schedule: ${unobserved.join(', ')}. To explore further, select an earlier step.`,
    };
  }

  async successors({
    node,
    action,
    offset,
    limit,
  }: Request<'successors'>): ReturnType<ExplorerApi['successors']> {
    const from = this.#tree.node(node)?.step.state;
    if (from !== undefined && !this.#model.hasAction(action))
      throw new Error(`The spec has no action ${action}.`);
    if (![offset, limit].every((count) => Number.isInteger(count) && count >= 0))
      throw new Error('The offset and the limit must be non-negative integers.');
    const page = { action, offset, limit: Math.min(limit, pageMax) };
    const { steps, hasMore } = successorPage(this.#model, this.#presenter, from, page);
    return { items: steps.map((step) => this.#successor(from, step)), hasMore };
  }

  async evaluate(request: Request<'evaluate'>): Promise<readonly Evaluation[]> {
    const nodes = request.nodes.map((id) => this.#tree.node(id));
    const expression = await this.#expressions.get(request.expression);
    const deadline = performance.now() + evaluationLimits.timeoutMs;
    return nodes.map((node): Evaluation => {
      if (node === undefined) return { error: 'no state is selected' };
      if (this.#scheduleEnds.get(node)?.length)
        return { error: 'this state was not fully observed' };
      if (expression.isAction && !node.parent) return { error: 'no step leads to the first state' };
      if (performance.now() > deadline) return { error: limitMessage };
      const { value, error } = tryEvaluate(() =>
        this.#presenter.text(expression.value(node.parent?.step.state, node.step.state)),
      );
      return error === undefined ? { value } : { error: `cannot evaluate: ${error}` };
    });
  }

  async search({ from, goal: text }: Request<'search'>): Promise<SearchResult> {
    const node = this.#tree.node(from);
    const start = node?.step.state;
    const goal = text === undefined ? undefined : await this.#expressions.get(text);
    const request = JSON.stringify([from, text]);
    const { statesMax = 1_000_000, code } = this.#options;
    const before = node?.parent?.step.state;
    const checksStartStep = !goal && (before !== undefined || !node?.step.isOutsideSpec);
    if (this.#search?.request !== request)
      this.#search = {
        request,
        run: new ExplorerSearch(this.#model, { start, before, checksStartStep, goal, statesMax }),
      };
    const end = this.#search.run.resume();
    const { stateCount: states } = this.#search.run;
    if (end === undefined) return { status: 'running', states };
    this.#search = undefined;
    const { status, note, path } = end;
    if (path === undefined) {
      const caveat =
        code && !goal ? ' Only the model was searched; bisim replay checks the code.' : '';
      return { status, states, note: (note + caveat).trim() || undefined };
    }
    const steps = matchPath(
      this.#model,
      start,
      path.map((state) => ({ args: [], state })),
    );
    const isRejected = this.#tree.pathTo(from).some(({ step }) => step.problem);
    return {
      status,
      states,
      note: isRejected
        ? `This state may be unreachable: the spec does not allow the path to it. ${note}`
        : note,
      path: { steps: await this.#toPathSteps(this.#tree.addPath(node, steps)) },
    };
  }

  async save({ node, format, file }: Request<'save'>): ReturnType<ExplorerApi['save']> {
    if (format !== 'itf')
      throw new Error('An offline page saves only ITF. Run bisim explore to save a test.');
    return { file, text: this.itf(node) };
  }

  pathTo(node: NodeId): PathNode[] {
    return this.#tree.pathTo(node);
  }

  itf(node: NodeId): string {
    const path = this.#tree.pathTo(node);
    if (path.some((each) => this.#scheduleEnds.has(each)))
      throw new Error(
        'A trace cannot hold the schedule of this failure. Save up to an earlier step, or use bisim replay --save.',
      );
    if (path.some((each) => this.#failureEnds.has(each)))
      throw new Error(
        'The trace that you opened holds more of this failure than its steps. Copy that file instead.',
      );
    return pathItf(path, {
      variables: this.#model.data.variables,
      title: this.#options.title,
      model: this.#options.savedAs,
      allowed: this.#allowedSteps,
      lasso: this.#lassos.get(node),
    });
  }

  endsInLoop(node: NodeId): boolean {
    return this.#lassos.has(node);
  }

  /** Checks the path to `node` against the spec alone, without the code. */
  verdict(node: NodeId): PathVerdict {
    const path = this.#tree.pathTo(node);
    const rejected = path.find(({ step }) => step.problem !== undefined);
    const allowed = rejected ? path.slice(0, path.indexOf(rejected)) : path;
    const violations = allowed
      .flatMap((each) => this.#evaluateProperties(each))
      .flatMap(({ name, result }) => ('value' in result && result.value === 'TRUE' ? [] : name));
    const last = allowed.at(-1);
    if (last !== undefined) {
      const actions = this.#surveyActions(last.step.state).map(({ status }) => status);
      const errors = actions.flatMap(({ name, error }) => (error ? `${name}: ${error}` : []));
      const isDeadlock = errors.length === 0 && !actions.some(({ isEnabled }) => isEnabled);
      violations.push(
        ...errors,
        ...(isDeadlock && this.#model.data.checksDeadlock ? ['deadlock'] : []),
      );
    }
    return { allowed: allowed.length, violations: [...new Set(violations)] };
  }

  /** Returns why the path to `node` no longer applies to this spec, such as a removed action. */
  obsoleteReason(node: NodeId): string | undefined {
    return this.#tree
      .pathTo(node)
      .map((each) => missingPart(this.#model, this.#presenter, each))
      .find(Boolean);
  }

  /**
   * Whether a saved failure ends at node `id`, but the path alone does not reproduce it.
   */
  async isUnreproduced(id: NodeId): Promise<boolean> {
    const node = this.#tree.node(id);
    if (node?.importedProblem === undefined || this.#comparison === undefined) return false;
    if (this.#scheduleEnds.has(node)) return true;
    if (await this.#isPastDivergence(node)) return false;
    const { code, differences, diagnosis } = await this.#comparison.compareAt(node);
    return !code.error && !differences && !diagnosis && this.verdict(id).violations.length === 0;
  }

  /** Whether the code reaches the node, although the spec forbids an earlier step of its path. */
  async #isPastDivergence(node: TreeNode): Promise<boolean> {
    const earlier = this.#tree.pathTo(node.id).slice(0, -1);
    if (!earlier.some(({ step, label }) => step.problem !== undefined && !label)) return false;
    const { code, differences } = (await this.#comparison?.compareAt(node)) ?? {};
    return code?.state !== undefined && !code.error && !code.note && !differences;
  }

  #import({ steps, schedule, lasso, isOfCode }: ImportedPath): TreeNode[] {
    const patterns = steps.map((step, i) => {
      const { value, error } = tryEvaluate(() => patternOf(this.#presenter, step));
      if (value === undefined) throw new Error(`Cannot read state ${i + 1} of the path: ${error}`);
      return value;
    });
    // A race is no step of the spec, even if one happens to lead to the same state.
    const race = schedule !== undefined && patterns.length > 1 ? patterns.pop() : undefined;
    const path = matchPath(this.#model, undefined, patterns);
    if (race !== undefined) path.push(stepOutsideSpec(path.at(-1)!.state, race, scheduleNote));
    const nodes = this.#tree.addPath(undefined, path);
    for (const [i, node] of nodes.entries()) {
      node.label = steps[i]!.label ?? node.label;
      node.importedProblem = steps[i]!.problem ?? node.importedProblem;
    }
    const unobserved = this.#model.data.variables.filter(
      (_, i) => race && race.state[i] === undefined,
    );
    if (schedule !== undefined) this.#scheduleEnds.set(nodes.at(-1)!, unobserved);
    if (isOfCode) this.#failureEnds.add(nodes.at(-1)!);
    if (lasso !== undefined) this.#lassos.set(nodes.at(-1)!.id, lasso);
    return nodes;
  }

  /** Returns the child with this key, or a message that says why there is none. */
  async #findChild(parent: TreeNode | undefined, key: StepKey): Promise<TreeNode | string> {
    const known = this.#tree.child(parent, key);
    if (known !== undefined) return known;
    const notAllowedMessage = 'the spec does not allow the next step';
    if (!isOutsideSpecKey(key)) {
      const { value: step, error } = tryEvaluate(() =>
        findStep(this.#model, parent?.step.state, key),
      );
      return step ? this.#tree.add(parent, step) : (error ?? notAllowedMessage);
    }
    for (const scenario of this.#options.scenarios ?? []) this.#import(scenario);
    const imported = this.#tree.child(parent, key);
    if (imported !== undefined || parent === undefined) return imported ?? notAllowedMessage;
    const forbidden = await this.#forbiddenSteps(parent, this.#surveyActions(parent.step.state));
    const step = forbidden.find((each) => treeKey(each) === key);
    return step ? this.#tree.add(parent, step) : notAllowedMessage;
  }

  /** Determines, for each action, whether it is enabled in the state and with which arguments. */
  #surveyActions(state: State): ActionSurvey[] {
    return this.#model.actions.map((action) =>
      surveyAction(this.#model, this.#presenter, state, action),
    );
  }

  async #forbiddenSteps(
    node: TreeNode,
    surveys: readonly ActionSurvey[],
  ): Promise<readonly MatchedStep[]> {
    return (
      this.#comparison?.forbiddenSteps(
        node,
        surveys.flatMap(({ calls }) => calls),
      ) ?? []
    );
  }

  #successor(from: State | undefined, step: MatchedStep): Successor {
    return { ...this.#presenter.successor(from, step), key: treeKey(step) };
  }

  /**
   * Returns one result per name in the cfg. A property with several parts reports the first that
   * does not hold.
   */
  #evaluateProperties({ parent, step }: TreeNode): NodeView['invariants'] {
    const model = this.#model;
    const from = parent?.step.state;
    const properties = from === undefined && step.isOutsideSpec ? [] : model.propertiesAfter(from);
    const results = new Map<string, NodeView['invariants'][number]>();
    const failed = new Set<string>();
    for (const formula of [...model.data.invariants, ...properties]) {
      const { name, span } = formula;
      if (failed.has(name)) continue;
      const result = this.#timedOutProperties.has(name)
        ? { error: limitMessage }
        : tryEvaluate(() => (model.holds(formula, from, step.state) ? 'TRUE' : 'FALSE'));
      if ('hasExceededLimit' in result) this.#timedOutProperties.add(name);
      if (result.value !== 'TRUE') failed.add(name);
      const falsePart =
        result.value === 'FALSE'
          ? tryEvaluate(() => model.falsePart(formula, from, step.state)).value
          : undefined;
      results.set(name, { name, span, result, ...(falsePart && { falsePart }) });
    }
    return [...results.values()];
  }

  /**
   * Explains a saved failure that does not occur at `node`. A trace that replay saved ends just
   * before its forbidden call, so the code's next steps are checked too.
   */
  async #unreproducedText(node: TreeNode): Promise<string> {
    const forbidden = await this.#forbiddenSteps(node, this.#surveyActions(node.step.state)).catch(
      () => [],
    );
    return forbidden.length > 0
      ? 'The code can take a forbidden step from here.'
      : unreproducedNote;
  }

  /** A step that neither picks nor removes a message may still need some. */
  #received(node: TreeNode, { received }: StepAccount): StepAccount['received'] {
    if (received !== undefined) return received;
    const { value: needed = [] } = tryEvaluate(() => neededMessages(this.#model, node));
    return needed.length === 0 ? undefined : needed.map((each) => this.#presenter.text(each));
  }

  #falseGuards({ parent, step, action, args }: TreeNode): PathStep['falseGuards'] {
    if (parent === undefined || action === undefined || step.problem === undefined)
      return undefined;
    const spans = falseGuardsOf(this.#model, this.#presenter, parent.step.state, { action, args });
    const guards = spans.map((span) => {
      const lines = sourceLines(this.#options.sources[span.module] ?? '');
      return { span, text: guardText(lines, span) };
    });
    return guards.length === 0 ? undefined : guards;
  }

  #falseConstraints({ parent, step }: TreeNode): PathStep['falseConstraints'] {
    const { value: names = [] } = tryEvaluate(() =>
      this.#model.falseConstraints(parent?.step.state, step.state).map(({ name }) => name),
    );
    return names.length === 0 ? undefined : [...new Set(names)];
  }

  async #describeProblems(
    node: TreeNode,
  ): Promise<Pick<PathStep, 'problem' | 'isUndecided' | 'hasCodeError'>> {
    if (this.#scheduleEnds.has(node))
      return { problem: joinProblems([node.importedProblem, scheduleNote]) };
    const { code, diagnosis, differences } = (await this.#comparison?.compareAt(node)) ?? {};
    // A diagnosis of the code says the same as the rejection, more exactly.
    const rejection = diagnosis ? undefined : node.rejection;
    const properties = this.#evaluateProperties(node);
    const isViolated = properties.some(
      ({ result }) => 'value' in result && result.value === 'FALSE',
    );
    // What fails now replaces the saved account of it, which the scenario's description still has.
    const failsAgain = Boolean(code?.error || diagnosis) || (isViolated && rejection === undefined);
    // Past a divergence, the saved account may be of the clients' history, which no state shows.
    const isReplaced = failsAgain && !(await this.#isPastDivergence(node));
    const problem = joinProblems([
      isReplaced ? undefined : node.importedProblem,
      (await this.isUnreproduced(node.id)) ? await this.#unreproducedText(node) : undefined,
      rejection,
      ...properties.map(({ name, result }) => {
        if ('error' in result) return `${name} cannot be evaluated: ${result.error}.`;
        return result.value === 'FALSE' ? `${name} is violated.` : undefined;
      }),
      code?.error,
      diagnosis,
      differences && `The code differs from the model at ${differences.firstPath}.`,
    ]);
    const isRejected = rejection !== undefined && !node.step.isUndecided;
    const isCertain = isRejected || isViolated || failsAgain || differences || node.importedProblem;
    return {
      problem,
      ...(problem !== undefined && !isCertain && { isUndecided: true }),
      ...(code?.error && { hasCodeError: true }),
    };
  }

  async #toPathSteps(nodes: readonly TreeNode[]): Promise<PathStep[]> {
    const steps: PathStep[] = [];
    for (const node of nodes) {
      const { id, key, label, parent, step } = node;
      const summary = this.#presenter.summary(parent?.step.state, step);
      steps.push({
        ...summary,
        received: this.#received(node, summary),
        falseGuards: this.#falseGuards(node),
        falseConstraints: this.#falseConstraints(node),
        ...(label !== undefined && { label }),
        node: id,
        key,
        ...(await this.#describeProblems(node)),
        ...(node.importedProblem !== undefined && { isSavedFailure: true }),
      });
    }
    return steps;
  }
}

/** Puts each distinct problem on a line of its own. Undefined if there is none. */
const joinProblems = (problems: readonly (string | undefined)[]): string | undefined =>
  [...new Set(problems)].filter(Boolean).join('\n') || undefined;
