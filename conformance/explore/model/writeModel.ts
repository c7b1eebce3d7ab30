// Compiles a spec under a cfg into the functions that the explorer calls.

import { actionSteps } from '../../engine/actionSteps.ts';
import { readBehaviour, type Behaviour, type Claim, type Part } from '../../engine/behaviour.ts';
import { outermost } from '../../engine/compile/scope.ts';
import { encodeLiterals } from '../../engine/literals.ts';
import { runtimeNames } from '../../engine/program.ts';
import { Refused } from '../../engine/refused.ts';
import { factoryText } from '../../engine/runtime.ts';
import { TermReader, type Term } from '../../engine/term.ts';
import { compilerFor, declaredIn, Writer } from '../../engine/write.ts';
import type { Cfg } from '../../spec/cfg.ts';
import type { Leaf } from '../../spec/nextLeaves.ts';
import { furtherRestriction } from '../../spec/requirements.ts';
import type { Definition, SpecSyntax } from '../../spec/syntax.ts';
import type { Entry, ExpressionEntry, ModelData, UnitData } from './compiled.ts';
import { plainSpan, TrailWriter } from './trailWriter.ts';

export interface Source<Data> {
  readonly data: Data;
  /** A JavaScript expression for the `Factory`. */
  readonly code: string;
}

export interface NamedDisjunct {
  readonly leaf: Leaf;
  readonly action: string;
  /** Undefined for PlusCal's `Terminating`, if the binding omits it. */
  readonly params: readonly string[] | undefined;
}

export interface ModelParts {
  /** Undefined if Next cannot be taken apart: it is then one action. */
  readonly disjuncts: readonly NamedDisjunct[] | undefined;
  readonly assumed: readonly Definition[];
  /** Those that the engine cannot compile are left out. */
  readonly definitions: readonly Definition[];
}

const withinInstances = ({ term, instances }: Part): Term =>
  instances.reduceRight((body, instance): Term => ({ ...instance, body }), term);

class UnitWriter {
  readonly reader: TermReader;
  readonly writer: Writer;
  readonly exported: string[] = [];
  readonly #variables: readonly string[];

  constructor(syntax: SpecSyntax, cfg: Cfg) {
    this.reader = new TermReader(syntax);
    const { names, declared } = declaredIn(this.reader, syntax, cfg);
    this.#variables = names;
    this.writer = new Writer(compilerFor(syntax, declared), names.length);
    // With a host, an operator such as TLCGet fails only the formula that evaluates it.
    this.writer.c.hasHost = true;
    this.writer.c.choices = (items) => `host.ascending(${items})`;
  }

  /** State formulas read the second state of a step. */
  formula(name: string, term: Term, isAction: boolean): Entry {
    const { c } = this.writer;
    const entry = c.code.fresh('formula');
    const scope = { ...outermost, isNext: !isAction };
    c.code.functionNamed(entry, [], () => c.code.add(`return ${c.value(term, scope)};`));
    this.exported.push(entry);
    return { name, entry, span: plainSpan(term.span) };
  }

  expression(definition: Definition, name = definition.name): ExpressionEntry {
    const { id, kind, span, level } = definition;
    const term: Term =
      kind === 'variable' || kind === 'constant'
        ? { kind, id, name, args: [], span }
        : { kind: 'call', operator: this.reader.operator(definition), args: [], span };
    const isAction = level === 2;
    return { ...this.formula(name, term, isAction), isAction };
  }

  finish(expressions: readonly ExpressionEntry[]): Source<UnitData> {
    const { c } = this.writer;
    return {
      code: factoryText(this.writer.text(runtimeNames, this.exported)),
      data: { ...encodeLiterals(c), variables: this.#variables, expressions },
    };
  }
}

/** `definitions` are keyed by the text that the user typed. */
export function writeExpressions(
  syntax: SpecSyntax,
  cfg: Cfg,
  definitions: ReadonlyMap<string, Definition>,
): Source<UnitData> {
  const unit = new UnitWriter(syntax, cfg);
  return unit.finish([...definitions].map(([text, each]) => unit.expression(each, text)));
}

function behaviourOf({ reader, writer }: UnitWriter, cfg: Cfg): Behaviour {
  // The explorer shows actual states, so it never merges them.
  const { symmetry: _symmetry, view: _view, postcondition: _postcondition, ...rest } = cfg;
  try {
    return readBehaviour(reader, rest, writer.c.declared, true);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    // This reading does not look for safety inside temporal properties, and accepts more specs.
    return readBehaviour(reader, rest, writer.c.declared);
  }
}

function writeDisjuncts(
  { reader, writer, exported }: UnitWriter,
  next: Part,
  named: ModelParts['disjuncts'],
): Pick<ModelData, 'disjuncts' | 'conjuncts' | 'pickedFrom' | 'parameterNames'> {
  const terms = named?.map(({ leaf }) => reader.term(leaf.expression)) ?? [withinInstances(next)];
  const steps = terms.map((term, i) => {
    if (named === undefined) return { given: [], term };
    // The trail recognizes an action by the identity of its term.
    const routes = [{ ...named[i]!.leaf, instead: () => term }];
    return actionSteps(reader, { name: named[i]!.action, params: [], routes }, i);
  });
  const trail = new TrailWriter(new Set(terms));
  const entries = writer.actions(steps, undefined, trail);
  exported.push(...entries);
  return {
    disjuncts: terms.map((term, i) => ({
      name: named?.[i]?.action ?? 'Next',
      span: plainSpan(term.kind === 'call' ? term.operator.span : term.span),
      entry: entries[i]!,
    })),
    conjuncts: trail.conjuncts,
    pickedFrom: [...trail.pickedFrom],
    parameterNames: Object.fromEntries(
      named?.flatMap(({ action, params }) => (params ? [[action, params]] : [])) ?? [['Next', []]],
    ),
  };
}

/** Throws `Refused` for what the engine does not support. */
export function writeModel(syntax: SpecSyntax, cfg: Cfg, parts: ModelParts): Source<ModelData> {
  const unit = new UnitWriter(syntax, cfg);
  const expressions: ExpressionEntry[] = [];
  for (const definition of parts.definitions) {
    try {
      expressions.push(unit.expression(definition));
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      // The compiler has registered functions that it did not finish, so start again.
      const definitions = parts.definitions.filter((each) => each !== definition);
      return writeModel(syntax, cfg, { ...parts, definitions });
    }
  }
  const { initial, next, ...behaviour } = behaviourOf(unit, cfg);
  if (next === undefined) throw new Refused('a specification without a next-state relation');
  unit.writer.search('init', initial, true, 'completions');
  unit.writer.search('step', [next], false);
  unit.exported.push('init', 'step');
  const claims = (all: readonly Claim[], isAction = false): Entry[] =>
    all.map((claim) => ({
      ...unit.formula(claim.name, withinInstances(claim), isAction),
      span: plainSpan(claim.term.span),
    }));
  const { term: init } = initial[0]!;
  const model = {
    ...writeDisjuncts(unit, next, parts.disjuncts),
    init: plainSpan(init.kind === 'call' ? init.operator.span : init.span),
    constants: cfg.constants
      .flatMap(({ name }) => syntax.named(name) ?? [])
      .filter(({ arity, level }) => arity === 0 && level === 0)
      .map((each) => unit.expression(each)),
    assumptions: parts.assumed.flatMap(({ name, body }) =>
      body ? [unit.formula(name, unit.reader.term(body), false)] : [],
    ),
    invariants: claims(behaviour.invariants),
    initialProperties: claims(behaviour.beginnings),
    actionProperties: claims(behaviour.steps, true),
    constraints: claims(behaviour.constraints),
    actionConstraints: claims(behaviour.stepConstraints, true),
    temporalProperties: [...new Set(behaviour.temporal.map(({ name }) => name))],
    restriction: furtherRestriction(syntax, cfg),
    checksDeadlock: cfg.checkDeadlock !== false,
  };
  const { code, data } = unit.finish(expressions);
  return { code, data: { ...data, ...model } };
}
