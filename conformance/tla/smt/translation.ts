// The input and output of the translation from TLA+ to SMT-LIB.

import type { Cfg } from '../spec/cfg.ts';
import type { Span, SpecSyntax } from '../spec/syntax.ts';
import type { TlaValue } from '../value/value.ts';
import type { Expr } from './logic/expr.ts';

export interface TranslationInput {
  readonly syntax: SpecSyntax;
  /** Supplies the behaviour and the constants. Its invariants, properties and constraints are ignored. */
  readonly cfg: Cfg;
  /** Their conjuncts are the lemmas. `TypeOK` is added if they leave a variable without a type. */
  readonly invariants: readonly string[];
  /** State predicates that follow from the invariants. Their conjuncts are the intermediate lemmas. */
  readonly lemmas?: readonly string[] | undefined;
  /** State predicates, `[]P`, `[][A]_v`, or a specification without fairness (refinement). */
  readonly properties: readonly string[];
  /**
   * Entries of the cfg to generalize. A constant takes any value that the assumptions allow, and an
   * overridden definition gets its original body back.
   */
  readonly open: readonly string[];
  /**
   * Limits open sets, unbounded sets and sequences to this many elements, while integers stay
   * unbounded. Models are then easy to find and to read, but `unsat` proves nothing.
   */
  readonly maxSize?: number | undefined;
  /**
   * With `maxSize`, the merges of the translation without it. If they are omitted, open sets overlap
   * only as they do in the cfg.
   */
  readonly merges?: SortMerges | undefined;
}

/** Which strings and model values share an SMT sort, so that they may be equal. */
export interface SortMerges {
  /** Maps a sort to the sort that replaces it. */
  readonly sorts: ReadonlyMap<string, string>;
  /** The strings and model values that the spec and its fixed constants name, as TLA+ text. */
  readonly literals: readonly string[];
  /** Whether the spec mentions `STRING`. */
  readonly usesAllStrings: boolean;
}

/** The strings and model values that the cfg gives a constant, as TLA+ text. */
export interface ConstantSample {
  readonly atoms: readonly string[];
  /** The number of sets around them: 0 for `a`, 1 for `{a}` and 2 for `{{a}}`. */
  readonly depth: number;
}

export interface Named {
  readonly name: string;
  readonly span: Span;
}

export interface ConstantScope {
  readonly name: string;
  readonly isOpen: boolean;
  /** Whether this is a definition whose override in the cfg was dropped. */
  readonly isRestored?: boolean;
  /** The fixed value, or the values covered, such as "any integer". */
  readonly description: string;
}

/** Sends SMT-LIB commands to one solver process and returns its output. Rejects on `(error ...)`. */
export type SendCommands = (commands: string) => Promise<string>;

export type State = Readonly<Record<string, TlaValue>>;

/**
 * A satisfying assignment of a query, as TLA+ values. A part is undefined if it does not apply, or
 * has no finite representation.
 */
export interface Model {
  /** The open constants. Restored definitions have no entry. */
  readonly constants: State | undefined;
  /** The state that satisfies the hypotheses. */
  readonly before: State | undefined;
  /** The successor, or the initial state. */
  readonly after: State | undefined;
  readonly args: readonly TlaValue[] | undefined;
}

/** A script in which each lemma, other than the type lemmas, holds only if its selector does. */
export interface SelectableScript {
  readonly text: string;
  /** The name of the Boolean constant that selects each lemma. */
  readonly selectors: ReadonlyMap<string, string>;
}

/** The parts of a query that probably keep a solver from deciding it. */
export interface Suspects {
  readonly cause: 'cycle' | 'nonlinear' | 'instances';
  readonly items: readonly { readonly span: Span; readonly text: string }[];
}

export interface Query {
  /**
   * Set if the query checks that an expression has a value. A model of the query then makes that
   * expression undefined.
   */
  readonly undefinedAt?: { readonly reason: string; readonly span: Span } | undefined;
  /**
   * Returns the query's deterministic declarations and assertions, without options, `set-logic` or
   * `check-sat`. With `lemmas`, only those and the type lemmas are assumed, so `sat` refutes
   * nothing. `hasTriggerHints` adds quantifier triggers, which help some queries and hinder others.
   */
  script(lemmas?: readonly string[], hasTriggerHints?: boolean): string;
  /** The formulas that `script` prints. */
  assertions(lemmas?: readonly string[]): readonly Expr[];
  /** Returns the script from which a solver can extract an unsatisfiable core of the lemmas. */
  selectableScript(hasTriggerHints?: boolean): SelectableScript;
  /** Analyses the query under these lemmas. `subject` names the formula that is to be proved. */
  suspects(subject: Named, lemmas?: readonly string[]): Suspects | undefined;
  /** Whether `sat` is conclusive. It is not if the query counts a set of unknown size. */
  isExact(): boolean;
  /** Finds and shrinks a model, in an empty solver that has models enabled and a resource limit. */
  findModel(send: SendCommands): Promise<Model | 'unsat' | 'unknown'>;
}

export interface Obligation {
  /**
   * Does not depend on `open` and `maxSize`, so it identifies the obligation across translations.
   */
  readonly id: string;
  readonly kind: 'definedness' | 'initiation' | 'consecution' | 'implication';
  /** The initial predicate or an action. Undefined if the obligation is about one state. */
  readonly action?: string | undefined;
  /** A lemma or property. Undefined for the definedness of an action. */
  readonly goal?: string | undefined;
  readonly span: Span;
  /** The obligation holds if all queries are unsatisfiable. Empty if simplification proved it. */
  readonly queries: readonly Query[];
  /** Whether the goal is a property that simplifies to TRUE without any hypothesis. */
  readonly isTrivial?: boolean;
}

/** A check that a hypothesis is satisfiable, which guards against a vacuous proof. */
export interface Satisfiability extends Named {
  readonly kind: 'assumptions' | 'init' | 'invariant' | 'action';
  /** The check passes if any query is satisfiable, so it fails if there is none. */
  readonly queries: readonly Query[];
}

export interface Lemma extends Named {
  /** The predicate that has this lemma as a conjunct. An unnamed conjunct is called `Inv!2`. */
  readonly invariant: string;
  /** Set if the lemma is not proved by induction, but follows from the lemmas before it. */
  readonly isIntermediate?: boolean;
}

export interface Translation {
  readonly constants: readonly ConstantScope[];
  /** What the translation assumes about the open constants, although no ASSUME says so. */
  readonly assumed: readonly string[];
  readonly merges: SortMerges;
  /** Whether the obligations depend on the lemmas about counting, which are incomplete. */
  readonly countsOpenSets: boolean;
  /** For each entry of the cfg, whether open or fixed. */
  readonly samples: ReadonlyMap<string, ConstantSample>;
  readonly init: Named;
  readonly actions: readonly Named[];
  /** The conjuncts of the invariants, and then the intermediate lemmas. */
  readonly lemmas: readonly Lemma[];
  readonly properties: readonly Named[];
  /** Definedness comes first: where it fails, the other results are meaningless. */
  readonly obligations: readonly Obligation[];
  readonly satisfiability: readonly Satisfiability[];
  /** Facts that the report must show, such as an assumption that was not used. */
  readonly notes: readonly string[];
}

/** The spec uses something that has no sound translation. */
export class Untranslatable extends Error {
  override readonly name = 'Untranslatable';

  constructor(
    message: string,
    readonly hint?: string,
    public span?: Span,
  ) {
    super(message);
  }
}
