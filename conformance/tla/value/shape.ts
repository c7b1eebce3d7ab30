/**
 * Interns the shapes of records, where a shape is a sorted list of field names. A record's field
 * names form a path through a trie, in whatever order they arrive. The node at the end of each path
 * caches the shape, whose ID is the same for every ordering of those names.
 */
import { ValueError } from './valueError.ts';

export interface Shape {
  readonly id: number;
  /** Sorted, without duplicates. */
  readonly names: readonly string[];
  /** `names` as JSON, by which shapes are ordered. */
  readonly key: string;
  /** The position of each sorted name in the trie path; undefined if the path is already sorted. */
  readonly order: readonly number[] | undefined;
}

class ShapeNode {
  shape: Shape | undefined;
  readonly name: string;
  readonly parent: ShapeNode | undefined;
  /**
   * Caches the last child that was looked up, because records of one kind nearly always list their
   * fields in the same order.
   */
  #lastName: string | undefined;
  #lastChild: ShapeNode | undefined;
  readonly #children = new Map<string, ShapeNode>();

  constructor(name: string, parent: ShapeNode | undefined) {
    this.name = name;
    this.parent = parent;
  }

  step(name: string): ShapeNode {
    if (name === this.#lastName) return this.#lastChild!;
    let next = this.#children.get(name);
    if (next === undefined) {
      next = new ShapeNode(name, this);
      this.#children.set(name, next);
    }
    this.#lastName = name;
    this.#lastChild = next;
    return next;
  }
}

export class ShapeTrie {
  readonly root = new ShapeNode('', undefined);
  /** The shapes with their names in sorted order, indexed by shape ID. */
  readonly shapes: Shape[] = [];
  readonly #byNames = new Map<string, Shape>();

  /**
   * Returns the shape of the path that ends at `node`. The caller must ensure that no name occurs
   * twice.
   */
  shapeOf(node: ShapeNode): Shape {
    if (node.shape !== undefined) return node.shape;
    const pathNames: string[] = [];
    for (let current = node; current.parent !== undefined; current = current.parent)
      pathNames.push(current.name);
    pathNames.reverse();
    pathNames.forEach(assertWellFormed);
    const names = [...pathNames].sort();
    const key = JSON.stringify(names);
    let sorted = this.#byNames.get(key);
    if (sorted === undefined) {
      sorted = { id: this.shapes.length, names, key, order: undefined };
      this.#byNames.set(key, sorted);
      this.shapes.push(sorted);
    }
    const order = names.map((name) => pathNames.indexOf(name));
    const inOrder = order.every((position, i) => position === i);
    node.shape = inOrder ? sorted : { ...sorted, order };
    return node.shape;
  }

  /** Whether a name occurs twice on the path to `node`. */
  static repeats(node: ShapeNode): boolean {
    const seen = new Set<string>();
    for (let current = node; current.parent !== undefined; current = current.parent) {
      if (seen.has(current.name)) return true;
      seen.add(current.name);
    }
    return false;
  }
}

/**
 * Throws if the string has a lone surrogate, which would not survive being written as text and read
 * back.
 */
export function assertWellFormed(text: string): void {
  if (!/\p{Surrogate}/u.test(text)) return;
  throw new ValueError(
    'not-a-value',
    `the string ${JSON.stringify(text)} is not well-formed Unicode`,
    'remove the lone surrogate',
  );
}
