/**
 * The grammar of condition, update and projection expressions, written for the Chevrotain parser
 * library.
 *
 * Invariants: The parser recurses only into nested parentheses, whose depth syntax.ts checks before
 * parsing. Names and functions are validated later, once the whole expression is known to be
 * well-formed.
 */
import { EmbeddedActionsParser, EOF } from 'chevrotain';
import type { IToken, TokenType } from 'chevrotain';
import * as t from './tokens.ts';

/** A document path as written. Its parts are names, name placeholders and list indexes. */
export interface RawPath {
  readonly kind: 'path';
  readonly parts: readonly (string | number)[];
}
/** The `Raw` types form the unvalidated syntax tree. In a condition, `of` holds the operands. */
export type RawOperand =
  | RawPath
  | { readonly kind: 'value'; readonly name: string }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly RawOperand[] };

export type RawCondition =
  | { readonly kind: 'and' | 'or'; readonly of: readonly RawCondition[] }
  | { readonly kind: 'not'; readonly of: RawCondition }
  /**
   * A comparison, with its left operand in `first`, and its operator and other operands in
   * `compared`. If `compared` is absent, `first` is a call of a Boolean function.
   */
  | {
      readonly kind: 'test';
      readonly first: RawOperand;
      readonly compared?: RawComparison | undefined;
    };

export interface RawComparison {
  /** A comparator, BETWEEN or IN. */
  readonly operator: string;
  readonly operands: readonly RawOperand[];
}

export interface RawSum {
  /** `+` or `-`. Undefined if there is a single operand. */
  readonly operator?: string;
  readonly operands: readonly RawOperand[];
}
/** One clause of an update: its target path, and its operands unless it is a REMOVE. */
export interface RawClause extends RawSum {
  readonly path: RawPath;
}
/** One section of an update expression: SET, REMOVE, ADD or DELETE, with its clauses. */
export interface RawSection {
  readonly name: string;
  readonly clauses: readonly RawClause[];
}

class Grammar extends EmbeddedActionsParser {
  constructor() {
    super(t.tokens, { maxLookahead: 2, recoveryEnabled: false });
    this.performSelfAnalysis();
  }

  readonly path = this.RULE('path', (): RawPath => {
    const parts: (string | number)[] = [this.SUBRULE(this.name)];
    this.MANY(() => {
      this.OR([
        {
          ALT: () => {
            this.CONSUME(t.Dot);
            parts.push(this.SUBRULE1(this.name));
          },
        },
        {
          ALT: () => {
            this.CONSUME(t.OpenIndex);
            parts.push(Number(this.CONSUME(t.Index).image));
            this.CONSUME(t.CloseIndex);
          },
        },
      ]);
    });
    return { kind: 'path', parts };
  });

  readonly name = this.RULE('name', (): string => {
    return this.OR([{ ALT: () => this.CONSUME(t.Identifier) }, { ALT: () => this.CONSUME(t.Name) }])
      .image;
  });

  readonly value = this.RULE('value', (): RawOperand => {
    return { kind: 'value', name: this.CONSUME(t.Value).image };
  });

  readonly call = this.RULE('call', (): RawOperand => {
    const name = this.CONSUME(t.Identifier).image;
    const args: RawOperand[] = [];
    this.CONSUME(t.Open);
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        args.push(this.SUBRULE(this.operand));
      },
    });
    this.CONSUME(t.Close);
    return { kind: 'call', name, args };
  });

  readonly operand = this.RULE('operand', (): RawOperand => {
    return this.OR([
      { ALT: () => this.SUBRULE(this.call) },
      { ALT: () => this.SUBRULE(this.path) },
      { ALT: () => this.SUBRULE(this.value) },
      { ALT: () => this.SUBRULE(this.parenthesized) },
    ]);
  });

  readonly parenthesized = this.RULE('parenthesized', (): RawOperand => {
    this.CONSUME(t.Open);
    const inner = this.SUBRULE(this.operand);
    this.CONSUME(t.Close);
    return inner;
  });

  /**
   * Whether the parenthesized group at the current position is followed by one of these tokens. If
   * so, the group is an operand and not a whole condition or sum.
   */
  #isFollowedBy(types: readonly TokenType[]): boolean {
    let depth = 0;
    for (let offset = 1; ; offset += 1) {
      const { tokenType } = this.LA(offset);
      if (tokenType === EOF) return false;
      if (tokenType === t.Open) depth += 1;
      if (tokenType === t.Close) depth -= 1;
      if (depth === 0) return types.includes(this.LA(offset + 1).tokenType);
    }
  }

  readonly condition = this.RULE('condition', (): RawCondition => {
    const operands: RawCondition[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.Or,
      DEF: () => {
        operands.push(this.SUBRULE(this.conjunction));
      },
    });
    return operands.length === 1 ? operands[0]! : { kind: 'or', of: operands };
  });

  readonly conjunction = this.RULE('conjunction', (): RawCondition => {
    const operands: RawCondition[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.And,
      DEF: () => {
        operands.push(this.SUBRULE(this.term));
      },
    });
    return operands.length === 1 ? operands[0]! : { kind: 'and', of: operands };
  });

  readonly term = this.RULE('term', (): RawCondition => {
    let isNegated = false;
    this.MANY(() => {
      this.CONSUME(t.Not);
      isNegated = !isNegated;
    });
    const operand = this.OR([
      {
        GATE: () => !this.#isFollowedBy(t.comparisonTokens),
        ALT: () => {
          this.CONSUME(t.Open);
          const inner = this.SUBRULE(this.condition);
          this.CONSUME(t.Close);
          return inner;
        },
      },
      { ALT: () => this.SUBRULE(this.callTest) },
      { ALT: () => this.SUBRULE(this.test) },
    ]);
    return isNegated ? { kind: 'not', of: operand } : operand;
  });

  /** A function call is either a condition by itself or the left side of a comparison. */
  readonly callTest = this.RULE('callTest', (): RawCondition => {
    const first = this.SUBRULE(this.call);
    const compared = this.OPTION(() => this.SUBRULE(this.comparison));
    return { kind: 'test', first, compared };
  });

  readonly test = this.RULE('test', (): RawCondition => {
    const first = this.OR([
      { ALT: () => this.SUBRULE(this.path) },
      { ALT: () => this.SUBRULE(this.value) },
      { ALT: () => this.SUBRULE(this.parenthesized) },
    ]);
    return { kind: 'test', first, compared: this.SUBRULE(this.comparison) };
  });

  readonly comparison = this.RULE('comparison', (): RawComparison => {
    const operands: RawOperand[] = [];
    const operator = this.OR([
      {
        ALT: () => {
          const token = this.OR1([
            { ALT: () => this.CONSUME(t.Equals) },
            { ALT: () => this.CONSUME(t.Comparator) },
          ]);
          operands.push(this.SUBRULE(this.operand));
          return token.image;
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.Between);
          operands.push(this.SUBRULE1(this.operand));
          this.CONSUME(t.And);
          operands.push(this.SUBRULE2(this.operand));
          return 'BETWEEN';
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.In);
          this.CONSUME(t.Open);
          this.AT_LEAST_ONE_SEP({
            SEP: t.Comma,
            DEF: () => {
              operands.push(this.SUBRULE3(this.operand));
            },
          });
          this.CONSUME(t.Close);
          return 'IN';
        },
      },
    ]);
    return { operator, operands };
  });

  readonly projection = this.RULE('projection', (): RawPath[] => {
    const paths: RawPath[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        paths.push(this.SUBRULE(this.path));
      },
    });
    return paths;
  });

  readonly update = this.RULE('update', (): RawSection[] => {
    const sections: RawSection[] = [];
    this.AT_LEAST_ONE(() => {
      sections.push(
        this.OR([
          { ALT: () => this.SUBRULE(this.setSection) },
          { ALT: () => this.SUBRULE(this.removeSection) },
          { ALT: () => this.SUBRULE(this.addOrDeleteSection) },
        ]),
      );
    });
    return sections;
  });

  readonly setSection = this.RULE('setSection', (): RawSection => {
    const clauses: RawClause[] = [];
    this.CONSUME(t.Set);
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        const path = this.SUBRULE(this.path);
        this.CONSUME(t.Equals);
        clauses.push({ path, ...this.SUBRULE(this.assignedValue) });
      },
    });
    return { name: 'SET', clauses };
  });

  /** The right side of a SET clause. A sum may be parenthesized, but sums cannot be nested. */
  readonly assignedValue = this.RULE('assignedValue', (): RawSum => {
    return this.OR([
      {
        IGNORE_AMBIGUITIES: true,
        GATE: () => !this.#isFollowedBy([t.Plus, t.Minus]),
        ALT: () => {
          this.CONSUME(t.Open);
          const inner = this.SUBRULE(this.assignedValue);
          this.CONSUME(t.Close);
          return inner;
        },
      },
      { ALT: () => this.SUBRULE(this.sum) },
    ]);
  });

  readonly sum = this.RULE('sum', (): RawSum => {
    const operands = [this.SUBRULE(this.operand)];
    let operator: IToken | undefined;
    this.OPTION(() => {
      operator = this.OR([
        { ALT: () => this.CONSUME(t.Plus) },
        { ALT: () => this.CONSUME(t.Minus) },
      ]);
      operands.push(this.SUBRULE1(this.operand));
    });
    return { ...(operator !== undefined && { operator: operator.image }), operands };
  });

  readonly removeSection = this.RULE('removeSection', (): RawSection => {
    this.CONSUME(t.Remove);
    const clauses: RawClause[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        clauses.push({ path: this.SUBRULE(this.path), operands: [] });
      },
    });
    return { name: 'REMOVE', clauses };
  });

  readonly addOrDeleteSection = this.RULE('addOrDeleteSection', (): RawSection => {
    const clauses: RawClause[] = [];
    const name = this.OR([
      {
        ALT: () => {
          this.CONSUME(t.Add);
          return 'ADD';
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.Delete);
          return 'DELETE';
        },
      },
    ]);
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        const path = this.SUBRULE(this.path);
        clauses.push({ path, operands: [this.SUBRULE(this.value)] });
      },
    });
    return { name, clauses };
  });
}

let instance: Grammar | undefined;

/** Built on first use, because analysing the grammar would slow down the start of every process. */
export const sharedGrammar = (): Grammar => (instance ??= new Grammar());
