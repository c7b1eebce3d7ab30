// The tree of the paths that a user has visited in the explorer, with one node per step. Nodes
// share the engine's values, and produce text only on request.

import type { StepView } from '../../../report/views/reportPage.ts';
import type { NodeId, StateText, StepKey } from '../api.ts';
import type { PathNode } from './codeUnderTest.ts';
import type { MatchedStep } from './matchPath.ts';
import type { Presenter } from './presenter.ts';
import { outsideSpecKeyOf, keyOf } from './stepKey.ts';

export const treeKey = (step: MatchedStep): StepKey =>
  step.isOutsideSpec ? outsideSpecKeyOf(step) : keyOf(step);

export class TreeNode implements PathNode {
  /** The label and the problem come from the imported path that this node is part of. */
  label: string | undefined;
  importedProblem: string | undefined;
  readonly key: StepKey;
  /** The number of steps before this one. */
  readonly depth: number;
  readonly #presenter: Presenter;

  constructor(
    readonly id: NodeId,
    readonly parent: TreeNode | undefined,
    readonly step: MatchedStep,
    presenter: Presenter,
  ) {
    this.key = treeKey(step);
    this.depth = parent === undefined ? 0 : parent.depth + 1;
    this.#presenter = presenter;
  }

  /** Why the spec does not allow the step. A first state with a label need not be an initial state. */
  get rejection(): string | undefined {
    return this.label && !this.parent ? undefined : this.step.problem;
  }

  get action(): string | undefined {
    return this.step.action;
  }

  get args(): StepView['args'] {
    return this.#presenter.formatNamed(this.step.args);
  }

  get picked(): StepView['args'] {
    return this.#presenter.formatNamed(this.step.picked);
  }

  get state(): StateText {
    return this.#presenter.state(this.step.state);
  }
}

/** The root has no state, and is represented by undefined. */
export class Tree {
  readonly #nodes: TreeNode[] = [];
  readonly #children = new Map<string, TreeNode>();
  readonly #presenter: Presenter;

  constructor(presenter: Presenter) {
    this.#presenter = presenter;
  }

  node(id: NodeId): TreeNode | undefined {
    const node = this.#nodes[id - 1];
    if (node === undefined && id !== 0) throw new Error(`There is no node ${id}. Reload the page.`);
    return node;
  }

  child(parent: TreeNode | undefined, key: StepKey): TreeNode | undefined {
    return this.#children.get(`${parent?.id ?? 0} ${key}`);
  }

  add(parent: TreeNode | undefined, step: MatchedStep): TreeNode {
    const node = new TreeNode(this.#nodes.length + 1, parent, step, this.#presenter);
    const existing = this.child(parent, node.key);
    if (existing !== undefined) return existing;
    this.#nodes.push(node);
    this.#children.set(`${parent?.id ?? 0} ${node.key}`, node);
    return node;
  }

  addPath(from: TreeNode | undefined, steps: readonly MatchedStep[]): TreeNode[] {
    let last = from;
    return steps.map((step) => (last = this.add(last, step)));
  }

  pathTo(id: NodeId): TreeNode[] {
    const path: TreeNode[] = [];
    for (let node = this.node(id); node !== undefined; node = node.parent) path.push(node);
    return path.reverse();
  }
}
