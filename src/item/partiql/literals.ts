/** The part of the PartiQL grammar that parses names and literal values. */
import { EmbeddedActionsParser } from 'chevrotain';
import type { IToken } from 'chevrotain';
import type { RawOperand } from '../expressions/grammar.ts';
import * as t from './tokens.ts';

/**
 * A literal as written. `is` holds its kind, `of` its elements, and `json` a scalar in DynamoDB's
 * JSON format.
 */
export type Literal =
  | { readonly is: 'json'; readonly json: Readonly<Record<string, unknown>> }
  /** A `?`, where `at` is its index in the request's parameters. */
  | { readonly is: 'parameter'; readonly at: number }
  | { readonly is: 'list' | 'set'; readonly of: readonly Literal[] }
  | { readonly is: 'map'; readonly of: readonly (readonly [string, Literal])[] };

export class LiteralGrammar extends EmbeddedActionsParser {
  /**
   * The names and values that the statement's generated placeholders refer to, by placeholder
   * number.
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
    return { is: 'value', name: `:${this.values.length - 1}` };
  }

  readonly name = this.RULE('name', (): string => {
    return this.OR([
      { ALT: () => this.CONSUME(t.Identifier).image },
      { ALT: () => this.CONSUME(t.QuotedName).image.slice(1, -1).replaceAll('""', '"') },
    ]);
  });

  readonly value = this.RULE('value', (): Literal => {
    const json = (type: string, value: unknown): Literal => ({
      is: 'json',
      json: { [type]: value },
    });
    return this.OR<Literal>([
      { ALT: () => json('S', unquoteString(this.CONSUME(t.StringLiteral))) },
      { ALT: () => json('N', this.CONSUME(t.NumberLiteral).image) },
      {
        ALT: () => {
          this.CONSUME(t.Minus);
          return json('N', `-${this.CONSUME1(t.NumberLiteral).image}`);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.True);
          return json('BOOL', true);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.False);
          return json('BOOL', false);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.Null);
          return json('NULL', true);
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.Parameter);
          this.parameterCount += 1;
          return { is: 'parameter', at: this.parameterCount - 1 };
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.OpenList);
          const of = this.SUBRULE(this.elements);
          this.CONSUME(t.CloseList);
          return { is: 'list', of };
        },
      },
      {
        ALT: () => {
          this.CONSUME(t.OpenSet);
          const of = this.SUBRULE1(this.elements);
          this.CONSUME(t.CloseSet);
          return { is: 'set', of };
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
    const of: (readonly [string, Literal])[] = [];
    this.CONSUME(t.OpenMap);
    this.MANY_SEP({
      SEP: t.Comma,
      DEF: () => {
        const name = this.OR([
          { ALT: () => unquoteString(this.CONSUME(t.StringLiteral)) },
          { ALT: () => this.SUBRULE(this.name) },
        ]);
        this.CONSUME(t.Colon);
        of.push([name, this.SUBRULE(this.value)]);
      },
    });
    this.CONSUME(t.CloseMap);
    return { is: 'map', of };
  });
}

export const unquoteString = ({ image }: IToken): string =>
  image.slice(1, -1).replaceAll("''", "'");
