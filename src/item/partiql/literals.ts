/**
 * The part of the PartiQL grammar that parses names and literal values, written for the Chevrotain
 * parser library.
 */
import { EmbeddedActionsParser, type IOrAlt } from 'chevrotain';
import type { IToken } from 'chevrotain';
import type { RawOperand } from '../expressions/grammar.ts';
import * as t from './tokens.ts';

/** A literal as written in the statement. A scalar is held in `json`, in DynamoDB's JSON format. */
export type Literal =
  | { readonly kind: 'json'; readonly json: Readonly<Record<string, unknown>> }
  /** A `?`, with its index in the request's parameters. */
  | { readonly kind: 'parameter'; readonly index: number }
  | { readonly kind: 'list' | 'set'; readonly elements: readonly Literal[] }
  | { readonly kind: 'map'; readonly entries: readonly (readonly [string, Literal])[] };

export class LiteralGrammar extends EmbeddedActionsParser {
  /**
   * The parser replaces each name and value with a placeholder, such as `#0` or `:0`. These arrays
   * hold the originals, by placeholder number.
   */
  names: string[] = [];
  values: Literal[] = [];
  parameterCount = 0;
  /** The first token of each call and path, for error messages. */
  startTokens = new Map<RawOperand, IToken>();

  constructor() {
    super(t.tokens, { maxLookahead: 2, recoveryEnabled: false });
  }

  startStatement(tokens: IToken[]): void {
    this.input = tokens;
    [this.names, this.values, this.parameterCount] = [[], [], 0];
    this.startTokens = new Map();
  }

  protected withPosition<T extends RawOperand>(operand: T, start: IToken): T {
    this.startTokens.set(operand, start);
    return operand;
  }

  protected addName(name: string): string {
    this.names.push(name);
    return `#${this.names.length - 1}`;
  }

  protected addValue(value: Literal): RawOperand {
    this.values.push(value);
    return { kind: 'value', name: `:${this.values.length - 1}` };
  }

  readonly name = this.RULE('name', (): string => {
    return this.OR([
      { ALT: () => this.CONSUME(t.Identifier).image },
      { ALT: () => this.CONSUME(t.QuotedName).image.slice(1, -1).replaceAll('""', '"') },
    ]);
  });

  readonly value = this.RULE('value', (): Literal => {
    const scalar = (type: string, value: unknown): Literal => ({
      kind: 'json',
      json: { [type]: value },
    });
    return this.OR<IOrAlt<Literal>[]>([
      { ALT: () => scalar('S', unquoteString(this.CONSUME(t.StringLiteral))) },
      { ALT: () => scalar('N', this.CONSUME(t.NumberLiteral).image) },
      {
        ALT: () => {
          this.CONSUME(t.Minus);
          return scalar('N', `-${this.CONSUME1(t.NumberLiteral).image}`);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.True);
          return scalar('BOOL', true);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.False);
          return scalar('BOOL', false);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.Null);
          return scalar('NULL', true);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.Parameter);
          this.parameterCount += 1;
          return { kind: 'parameter', index: this.parameterCount - 1 };
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.OpenList);
          const elements = this.SUBRULE(this.elements);
          this.CONSUME(t.CloseList);
          return { kind: 'list', elements };
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.OpenSet);
          const elements = this.SUBRULE1(this.elements);
          this.CONSUME(t.CloseSet);
          return { kind: 'set', elements };
        },
      },
      { ALT: () => this.SUBRULE(this.map) },
    ]);
  });

  readonly elements = this.RULE('elements', (): Literal[] => {
    const elements: Literal[] = [];
    this.MANY_SEP({
      SEP: t.Comma,
      DEF: () => {
        elements.push(this.SUBRULE(this.value));
      },
    });
    return elements;
  });

  readonly map = this.RULE('map', (): Literal => {
    const entries: (readonly [string, Literal])[] = [];
    this.CONSUME(t.OpenMap);
    this.MANY_SEP({
      SEP: t.Comma,
      DEF: () => {
        const name = this.OR([
          { ALT: () => unquoteString(this.CONSUME(t.StringLiteral)) },
          { ALT: () => this.SUBRULE(this.name) },
        ]);
        this.CONSUME(t.Colon);
        entries.push([name, this.SUBRULE(this.value)]);
      },
    });
    this.CONSUME(t.CloseMap);
    return { kind: 'map', entries };
  });
}

export const unquoteString = ({ image }: IToken): string =>
  image.slice(1, -1).replaceAll("''", "'");
