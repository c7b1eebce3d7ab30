/**
 * The tree of a PlusCal algorithm, as the translator's parser builds it, with its names for the
 * fields. Calls of macros are already expanded, also within macros. Only what we read is typed.
 */

export interface Place {
  readonly line: number;
  readonly col: number;
}

export interface Expression {
  readonly kind: 'Expression';
  /** The tokens of each line. A string has its quotes. */
  readonly lines: readonly (readonly string[])[];
  /** Whether the translator puts it in parentheses after `x' =`. */
  readonly isEnclosed: boolean;
}

export interface Declaration extends Place {
  readonly kind: 'VarDecl' | 'PVarDecl';
  readonly var: string;
  /** False for `x \in S`. */
  readonly isEq: boolean;
  readonly val: Expression;
}

export interface Call extends Place {
  readonly kind: 'Call' | 'CallGoto' | 'CallReturn';
  readonly to: string;
  readonly args: readonly Expression[];
  /** The label of the `goto` that follows. */
  readonly after?: string;
}

interface Assignment extends Place {
  readonly kind: 'SingleAssign';
  readonly lhs: { readonly var: string; readonly sub: Expression };
  readonly rhs: Expression;
}

interface With extends Place {
  readonly kind: 'With';
  readonly var: string;
  readonly Do: readonly AlgorithmNode[];
}

export interface Macro extends Place {
  readonly kind: 'Macro';
  readonly name: string;
  readonly params: readonly string[];
  readonly body: readonly AlgorithmNode[];
  readonly end: Place;
}

interface Scope extends Place {
  readonly name: string;
  readonly decls: readonly Declaration[];
  readonly body: readonly AlgorithmNode[];
  /** The translator's own list, which lacks the calls in macros. */
  readonly proceduresCalled: readonly string[];
}

export interface Procedure extends Scope {
  readonly kind: 'Procedure';
  readonly params: readonly Declaration[];
  readonly minusLabels: readonly string[];
}

export interface Process extends Scope {
  readonly kind: 'Process';
  /** False for a set of processes. */
  readonly isEq: boolean;
  /** 0 for a process that is not fair. */
  readonly fairness: number;
}

interface Label extends Place {
  readonly kind: 'LabeledStmt';
  readonly label: string;
}

export type AlgorithmNode =
  | Expression
  | Declaration
  | Call
  | Assignment
  | With
  | Macro
  | Procedure
  | Process
  | Label;

export interface Algorithm {
  readonly tree: {
    readonly decls: readonly Declaration[];
    readonly macros: readonly Macro[];
    readonly prcds: readonly Procedure[];
    /** An algorithm has either processes or a body. */
    readonly procs?: readonly Process[];
    readonly body?: readonly AlgorithmNode[];
    readonly end: Place;
  };
  /** Whether the translation lacks the step that stutters after termination. */
  readonly omitsTermination: boolean;
  /** Without processes: `wf` or the like if the algorithm is fair, and otherwise empty or `nof`. */
  readonly fairnessOption: string;
  /** The labels that are marked with `-`, from the last procedure or process on. */
  readonly lastMinusLabels: readonly string[];
}

/** The nodes in a part of the tree, including its root. */
export function nodesIn(part: unknown): AlgorithmNode[] {
  if (typeof part !== 'object' || part === null) return [];
  const inner = Object.values(part).flatMap(nodesIn);
  return 'kind' in part ? [part as AlgorithmNode, ...inner] : inner;
}

export const callsIn = (part: unknown): Call[] =>
  nodesIn(part).filter((node): node is Call => node.kind.startsWith('Call'));

/** The tokens that the translator may replace, which excludes the fields of records. */
function replaceableTokens({ lines }: Expression): string[] {
  const tokens = lines.flat();
  return tokens.filter((_, i) => {
    const previous = tokens[i - 1] ?? '';
    const isDefined = ['[', ','].includes(previous) && [':', '|->'].includes(tokens[i + 1] ?? '');
    return previous !== '.' && !isDefined;
  });
}

/** Includes every name that a part of the tree reads or assigns. */
export function namesUsedIn(part: unknown): Set<string> {
  const names = nodesIn(part).flatMap((node) => {
    if (node.kind === 'SingleAssign') return node.lhs.var;
    return node.kind === 'Expression' ? replaceableTokens(node) : [];
  });
  return new Set(names);
}
