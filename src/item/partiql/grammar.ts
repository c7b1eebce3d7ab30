/**
 * The grammar of PartiQL statements, written for the Chevrotain parser library.
 *
 * Invariant: Conditions and updates produce the same syntax trees as expressions do, with a
 * placeholder for each name and value, so that the same code validates both.
 */
import type {
  RawCondition,
  RawPath,
  RawSection,
  RawClause,
  RawSum,
} from '../expressions/grammar.ts';
import { ConditionGrammar } from './conditions.ts';
import * as t from './tokens.ts';

export interface ReturningClause {
  /** ALL or MODIFIED. */
  readonly scope: string;
  /** OLD or NEW. */
  readonly image: string;
}

/** An unvalidated statement. In an INSERT, `item` is the placeholder of the item to insert. */
export type RawStatement = { readonly table: string } & (
  | {
      readonly kind: 'select';
      readonly index: string | undefined;
      /** The selected paths. Undefined for `SELECT *`. */
      readonly paths: readonly RawPath[] | undefined;
      readonly where: RawCondition | undefined;
      readonly order: readonly { readonly path: RawPath; readonly isReverse: boolean }[];
    }
  | { readonly kind: 'insert'; readonly item: string }
  | {
      readonly kind: 'update';
      readonly sections: readonly RawSection[];
      readonly where: RawCondition | undefined;
      readonly returning: ReturningClause | undefined;
    }
  | {
      readonly kind: 'delete';
      readonly where: RawCondition | undefined;
      readonly returning: ReturningClause | undefined;
    }
);

class Grammar extends ConditionGrammar {
  constructor() {
    super();
    this.performSelfAnalysis();
  }

  readonly statement = this.RULE('statement', (): RawStatement => {
    return this.OR([
      { ALT: () => this.SUBRULE(this.select) },
      { ALT: () => this.SUBRULE(this.insert) },
      { ALT: () => this.SUBRULE(this.update) },
      { ALT: () => this.SUBRULE(this.updateFrom) },
      { ALT: () => this.SUBRULE(this.deleteFrom) },
    ]);
  });

  readonly select = this.RULE('select', (): RawStatement => {
    const paths: RawPath[] = [];
    this.CONSUME(t.Select);
    this.OR([
      { ALT: () => this.CONSUME(t.Star) },
      {
        ALT: () =>
          this.AT_LEAST_ONE_SEP({
            SEP: t.Comma,
            DEF: () => {
              paths.push(this.SUBRULE(this.path));
            },
          }),
      },
    ]);
    this.CONSUME(t.From);
    const table = this.SUBRULE(this.name);
    const index = this.OPTION(() => {
      this.CONSUME(t.Dot);
      return this.SUBRULE1(this.name);
    });
    const where = this.OPTION1(() => this.SUBRULE(this.where));
    const order = this.OPTION2(() => this.SUBRULE(this.order)) ?? [];
    const selected = paths.length === 0 ? undefined : paths;
    return { kind: 'select', table, index, paths: selected, where, order };
  });

  readonly order = this.RULE('order', () => {
    const keys: { path: RawPath; isReverse: boolean }[] = [];
    this.CONSUME(t.Order);
    this.CONSUME(t.By);
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        const path = this.SUBRULE(this.path);
        const direction = this.OPTION(() =>
          this.OR([{ ALT: () => this.CONSUME(t.Asc) }, { ALT: () => this.CONSUME(t.Desc) }]),
        );
        keys.push({ path, isReverse: direction?.tokenType === t.Desc });
      },
    });
    return keys;
  });

  readonly insert = this.RULE('insert', (): RawStatement => {
    this.CONSUME(t.Insert);
    this.CONSUME(t.Into);
    const table = this.SUBRULE(this.name);
    this.CONSUME(t.ValueKeyword);
    const item = this.addValue(this.SUBRULE(this.value));
    return { kind: 'insert', table, item: (item as { name: string }).name };
  });

  readonly update = this.RULE('update', (): RawStatement => {
    this.CONSUME(t.Update);
    const table = this.SUBRULE(this.name);
    const sections = this.SUBRULE(this.sections);
    const where = this.OPTION(() => this.SUBRULE(this.where));
    const returning = this.OPTION1(() => this.SUBRULE(this.returning));
    return { kind: 'update', table, sections, where, returning };
  });

  /** `FROM t WHERE … SET …` is another spelling of UPDATE. */
  readonly updateFrom = this.RULE('updateFrom', (): RawStatement => {
    this.CONSUME(t.From);
    const table = this.SUBRULE(this.name);
    const where = this.OPTION(() => this.SUBRULE(this.where));
    const sections = this.SUBRULE(this.sections);
    const returning = this.OPTION1(() => this.SUBRULE(this.returning));
    return { kind: 'update', table, sections, where, returning };
  });

  readonly sections = this.RULE('sections', (): RawSection[] => {
    const sections: RawSection[] = [];
    this.AT_LEAST_ONE(() => {
      sections.push(
        this.OR([
          { ALT: () => this.SUBRULE(this.setSection) },
          { ALT: () => this.SUBRULE(this.removeSection) },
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

  readonly assignedValue = this.RULE('assignedValue', (): RawSum => {
    return this.OR([
      {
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
    const operator = this.OPTION(() => {
      const sign = this.OR([
        { ALT: () => this.CONSUME(t.Plus) },
        { ALT: () => this.CONSUME(t.Minus) },
      ]);
      operands.push(this.SUBRULE1(this.operand));
      return sign.image;
    });
    return { operands, ...(operator !== undefined && { operator }) };
  });

  readonly removeSection = this.RULE('removeSection', (): RawSection => {
    const clauses: RawClause[] = [];
    this.CONSUME(t.Remove);
    this.AT_LEAST_ONE_SEP({
      SEP: t.Comma,
      DEF: () => {
        clauses.push({ path: this.SUBRULE(this.path), operands: [] });
      },
    });
    return { name: 'REMOVE', clauses };
  });

  readonly deleteFrom = this.RULE('deleteFrom', (): RawStatement => {
    this.CONSUME(t.Delete);
    this.CONSUME(t.From);
    const table = this.SUBRULE(this.name);
    const where = this.OPTION1(() => this.SUBRULE(this.where));
    const returning = this.OPTION(() => this.SUBRULE(this.returning));
    return { kind: 'delete', table, where, returning };
  });

  readonly returning = this.RULE('returning', (): ReturningClause => {
    this.CONSUME(t.Returning);
    const scope = this.OR([
      { ALT: () => this.CONSUME(t.All).image.toUpperCase() },
      { ALT: () => this.CONSUME(t.Modified).image.toUpperCase() },
    ]);
    const image = this.OR1([
      { ALT: () => this.CONSUME(t.Old).image.toUpperCase() },
      { ALT: () => this.CONSUME(t.New).image.toUpperCase() },
    ]);
    this.CONSUME(t.Star);
    return { scope, image };
  });

  readonly where = this.RULE('where', (): RawCondition => {
    this.CONSUME(t.Where);
    return this.SUBRULE(this.condition);
  });
}

let instance: Grammar | undefined;

/** Built on first use, because analysing the grammar would slow down the start of every process. */
export const sharedGrammar = (): Grammar => (instance ??= new Grammar());
