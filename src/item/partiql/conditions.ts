/**
 * The part of the PartiQL grammar that parses WHERE conditions, written for the Chevrotain parser
 * library. In the syntax tree, `of` holds the operands of AND, OR and NOT. A `test` node is either
 * a comparison of `first` with the operands in `compared`, or a call of a Boolean function in
 * `first`.
 */
import type { IOrAlt } from 'chevrotain';
import type { RawComparison, RawCondition, RawOperand, RawPath } from '../expressions/grammar.ts';
import { LiteralGrammar, unquoteString } from './literals.ts';
import * as t from './tokens.ts';

function existenceTest(path: RawOperand, shouldExist: boolean): RawCondition {
  const name = shouldExist ? 'attribute_exists' : 'attribute_not_exists';
  return { kind: 'test', first: { kind: 'call', name, args: [path] } };
}

/** The PartiQL types that `IS` accepts besides MISSING, with their DynamoDB types. */
export const testableTypes: ReadonlyMap<string, string> = new Map([
  ['null', 'NULL'],
  ['bool', 'BOOL'],
  ['boolean', 'BOOL'],
  ['numeric', 'N'],
  ['string', 'S'],
  ['blob', 'B'],
  ['list', 'L'],
  ['struct', 'M'],
  ['tuple', 'M'],
  // DynamoDB's own type names.
  ['number', 'N'],
  ['binary', 'B'],
  ['map', 'M'],
]);

export class ConditionGrammar extends LiteralGrammar {
  readonly condition = this.RULE('condition', (): RawCondition => {
    const disjuncts: RawCondition[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.Or,
      DEF: () => {
        disjuncts.push(this.SUBRULE(this.conjunction));
      },
    });
    return disjuncts.length === 1 ? disjuncts[0]! : { kind: 'or', of: disjuncts };
  });

  readonly conjunction = this.RULE('conjunction', (): RawCondition => {
    const conjuncts: RawCondition[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.And,
      DEF: () => {
        conjuncts.push(this.SUBRULE(this.term));
      },
    });
    return conjuncts.length === 1 ? conjuncts[0]! : { kind: 'and', of: conjuncts };
  });

  readonly term = this.RULE('term', (): RawCondition => {
    let isNegated = false;
    this.MANY(() => {
      this.CONSUME(t.Not);
      isNegated = !isNegated;
    });
    const operand = this.OR([
      {
        ALT: () => {
          this.CONSUME(t.Open);
          const inner = this.SUBRULE(this.condition);
          this.CONSUME(t.Close);
          return inner;
        },
      },
      {
        ALT: (): RawCondition => {
          const first = this.SUBRULE(this.call);
          return (
            this.OPTION(() => this.SUBRULE(this.test, { ARGS: [first] })) ?? { kind: 'test', first }
          );
        },
      },
      {
        ALT: () => {
          const first = this.OR1([
            { ALT: () => this.SUBRULE(this.path) },
            { ALT: () => this.addValue(this.SUBRULE(this.value)) },
          ]);
          return this.SUBRULE1(this.test, { ARGS: [first] });
        },
      },
    ]);
    return isNegated ? { kind: 'not', of: operand } : operand;
  });

  readonly test = this.RULE('test', (first: RawOperand): RawCondition => {
    return this.OR<IOrAlt<RawCondition>[]>([
      {
        ALT: () => {
          this.CONSUME(t.Is);
          const isNegated = this.OPTION(() => this.CONSUME(t.Not)) !== undefined;
          const typeName = this.OR1([
            { ALT: () => this.CONSUME(t.Missing).image.toLowerCase() },
            { ALT: () => this.CONSUME(t.Null).image.toLowerCase() },
            { ALT: () => this.CONSUME(t.Identifier).image.toLowerCase() },
          ]);
          if (typeName === 'missing') return existenceTest(first, isNegated);
          const type = this.addValue({ kind: 'json', json: { S: testableTypes.get(typeName) } });
          const call = { kind: 'call', name: 'attribute_type', args: [first, type] } as const;
          const typeTest: RawCondition = { kind: 'test', first: call };
          return isNegated ? { kind: 'not', of: typeTest } : typeTest;
        },
      },
      { ALT: () => ({ kind: 'test', first, compared: this.SUBRULE(this.comparison) }) },
      { ALT: () => ({ kind: 'test', first, compared: this.SUBRULE(this.betweenOrIn) }) },
      {
        ALT: () => {
          this.CONSUME1(t.Not);
          return {
            kind: 'not',
            of: { kind: 'test', first, compared: this.SUBRULE1(this.betweenOrIn) },
          };
        },
      },
    ]);
  });

  readonly comparison = this.RULE('comparison', (): RawComparison => {
    const { image } = this.OR([
      { ALT: () => this.CONSUME(t.Equals) },
      { ALT: () => this.CONSUME(t.Comparator) },
    ]);
    return { operator: image === '!=' ? '<>' : image, operands: [this.SUBRULE(this.operand)] };
  });

  readonly betweenOrIn = this.RULE('betweenOrIn', (): RawComparison => {
    let operands: RawOperand[] = [];
    const operator = this.OR([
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
          this.OR2([
            {
              ALT: () => {
                this.CONSUME(t.OpenList);
                operands = this.SUBRULE(this.operands);
                this.CONSUME(t.CloseList);
              },
            },
            {
              ALT: () => {
                this.CONSUME(t.Open);
                operands = this.SUBRULE1(this.operands);
                this.CONSUME(t.Close);
              },
            },
          ]);
          return 'IN';
        },
      },
    ]);
    return { operator, operands };
  });

  readonly operands = this.RULE('operands', (): RawOperand[] => {
    const operands: RawOperand[] = [];
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        operands.push(this.SUBRULE(this.operand));
      },
    });
    return operands;
  });

  readonly operand = this.RULE('operand', (): RawOperand => {
    return this.OR([
      { ALT: () => this.SUBRULE(this.call) },
      { ALT: () => this.SUBRULE(this.path) },
      { ALT: () => this.addValue(this.SUBRULE(this.value)) },
    ]);
  });

  readonly call = this.RULE('call', (): RawOperand => {
    const start = this.CONSUME(t.Identifier);
    this.CONSUME(t.Open);
    const args = this.OPTION(() => this.SUBRULE(this.operands)) ?? [];
    this.CONSUME(t.Close);
    return this.withPosition({ kind: 'call', name: start.image.toLowerCase(), args }, start);
  });

  readonly path = this.RULE('path', (): RawPath => {
    const start = this.LA(1);
    const parts: (string | number)[] = [this.addName(this.SUBRULE(this.name))];
    this.MANY(() => {
      this.OR([
        {
          ALT: () => {
            this.CONSUME(t.Dot);
            parts.push(this.addName(this.SUBRULE1(this.name)));
          },
        },
        {
          ALT: () => {
            this.CONSUME(t.OpenList);
            parts.push(
              this.OR1([
                { ALT: () => Number(this.CONSUME(t.WholeNumber).image) },
                { ALT: () => this.addName(unquoteString(this.CONSUME(t.StringLiteral))) },
              ]),
            );
            this.CONSUME(t.CloseList);
          },
        },
      ]);
    });
    return this.withPosition({ kind: 'path', parts }, start);
  });
}
