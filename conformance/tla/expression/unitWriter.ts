// Compiles formulas under a cfg into the JavaScript of one unit, which unit.ts runs.

import {
  rootScope,
  writerFor,
  type ProgramWriter,
  type Term,
  type TermReader,
} from '../engine/entry/terms.ts';
import { encodeLiterals, factoryText } from '../engine/entry/values.ts';
import { writtenSpan } from '../modules/origin.ts';
import type { Cfg } from '../spec/cfg.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import type { CompiledExpression, CompiledFormula, UnitData } from './unit.ts';

export interface Source<Data> {
  readonly data: Data;
  /** A JavaScript expression for the `Factory`. */
  readonly code: string;
}

export class UnitWriter {
  readonly reader: TermReader;
  readonly writer: ProgramWriter;
  readonly exported: string[] = [];
  readonly #variables: readonly string[];

  constructor(syntax: SpecSyntax, cfg: Cfg) {
    ({
      reader: this.reader,
      writer: this.writer,
      variables: this.#variables,
    } = writerFor(syntax, cfg));
    // `hasHost` defers errors to run time, so that an unavailable operator such as TLCGet fails
    // only the formula that evaluates it.
    this.writer.c.hasHost = true;
    this.writer.c.reorderChoices = (items) => `host.ascending(${items})`;
  }

  /**
   * Compiles a formula. A state formula is evaluated in the next state, so that it applies to the
   * result of a step.
   */
  formula(name: string, term: Term, isAction: boolean): CompiledFormula {
    const { c } = this.writer;
    const scope = { ...rootScope, isNext: !isAction };
    const entry = this.writer.defineExpression(c.code.fresh('formula'), () => c.value(term, scope));
    this.exported.push(entry);
    return { name, entry, span: writtenSpan(term.span) };
  }

  expression(definition: Definition, name = definition.name): CompiledExpression {
    // In TLA+, level 0 is that of constants, 1 of state expressions, and 2 of actions.
    const isAction = definition.level === 2;
    return { ...this.formula(name, this.reader.apply(definition), isAction), isAction };
  }

  finish(expressions: readonly CompiledExpression[]): Source<UnitData> {
    const { text, ...literals } = this.writer.finish(this.exported);
    const data = { ...encodeLiterals(literals), variables: this.#variables, expressions };
    return { code: factoryText(text), data };
  }
}
