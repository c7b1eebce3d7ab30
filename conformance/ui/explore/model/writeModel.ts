// Compiles a spec under a cfg into the JavaScript functions that the explorer calls.

import { withinInstances } from '../../../checks/modelCheck/lint/modelTerms.ts';
import { actionSteps } from '../../../tla/engine/entry/programs.ts';
import {
  Probes,
  readBehaviour,
  rootScope,
  writtenOperator,
  type Behaviour,
  type Property,
  type Subformula,
} from '../../../tla/engine/entry/terms.ts';
import { UnsupportedError } from '../../../tla/engine/entry/values.ts';
import { type Cfg, withoutSearchSections } from '../../../tla/spec/cfg.ts';
import type { Leaf } from '../../../tla/spec/nextLeaves.ts';
import { findExtraSafetyConjunct } from '../../../tla/spec/requirements.ts';
import type { Definition, SpecSyntax } from '../../../tla/spec/syntax.ts';
import type { TextAt } from '../../../tla/spec/sourceText.ts';
import { labelsOf, oneLine } from '../../../tla/transitions/explainStep.ts';
import type { CompiledProperty, ModelData } from './model.ts';
import type { CompiledFormula, CompiledExpression } from '../../../tla/expression/unit.ts';
import { quotedSpan, writtenSpan } from '../../../tla/modules/origin.ts';
import { UnitWriter, type Source } from '../../../tla/expression/unitWriter.ts';

export interface NamedDisjunct {
  readonly leaf: Leaf;
  readonly action: string;
  /** Undefined for PlusCal's `Terminating`, if the binding omits it. */
  readonly params: readonly string[] | undefined;
}

export interface ModelParts {
  /** Undefined if Next cannot be split into disjuncts, in which case it is one action. */
  readonly disjuncts: readonly NamedDisjunct[] | undefined;
  /** The spec's ASSUMEs. */
  readonly assumed: readonly Definition[];
  /** The definitions to offer as expressions. Those that the engine cannot compile are left out. */
  readonly definitions: readonly Definition[];
  readonly text: TextAt;
  readonly unassigned: ModelData['unassigned'];
}

class ModelWriter extends UnitWriter {
  readonly probes = new Probes();

  property(property: Property, isAction: boolean): CompiledProperty {
    const { c } = this.writer;
    const { name } = property;
    const term = withinInstances(property);
    const causeEntry = c.code.fresh('cause');
    c.code.defineFunction(causeEntry, [], () =>
      this.probes.writeCause(c, [term, { ...rootScope, isNext: !isAction }], name),
    );
    this.exported.push(causeEntry);
    const span = writtenSpan(property.term.span);
    return { ...this.formula(name, term, isAction), span, causeEntry };
  }
}

function behaviourOf({ reader }: UnitWriter, cfg: Cfg): Behaviour {
  // The explorer shows actual states, so the cfg's VIEW and SYMMETRY, which merge states, are
  // dropped.
  const cfgWithoutMerging = withoutSearchSections(cfg);
  try {
    return readBehaviour(reader, cfgWithoutMerging, true);
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw error;
    // By default, `readBehaviour` does not look for safety conjuncts inside temporal properties,
    // and so accepts more specs.
    return readBehaviour(reader, cfgWithoutMerging);
  }
}

function writeDisjuncts(
  { reader, writer, exported }: UnitWriter,
  next: Subformula,
  namedDisjuncts: ModelParts['disjuncts'],
): Pick<ModelData, 'disjuncts' | 'conjuncts' | 'pickedFrom' | 'parameterNames'> {
  const terms = namedDisjuncts?.map(({ leaf }) => reader.term(leaf.expression)) ?? [
    withinInstances(next),
  ];
  const steps = terms.map((term, i) => {
    if (namedDisjuncts === undefined) return { filters: [], term };
    // The probes recognize an action by the identity of its term.
    const routes = [{ ...namedDisjuncts[i]!.leaf, buildTerm: () => term }];
    return actionSteps(reader, { name: namedDisjuncts[i]!.action, params: [], routes }, i);
  });
  const probes = new Probes({ isBrief: true, actions: new Set(terms) });
  const entries = writer.defineActions(steps, undefined, probes);
  exported.push(...entries);
  return {
    disjuncts: terms.map((term, i) => ({
      name: namedDisjuncts?.[i]?.action ?? 'Next',
      span: writtenSpan(writtenOperator(term)?.span ?? term.span),
      entry: entries[i]!,
    })),
    conjuncts: probes.definitions.map(({ span, quantifier }) =>
      writtenSpan(quantifier?.span ?? span),
    ),
    pickedFrom: [
      ...new Set(probes.definitions.flatMap(({ quantifier }) => quantifier?.variable ?? [])),
    ],
    parameterNames: Object.fromEntries(
      namedDisjuncts?.flatMap(({ action, params }) => (params ? [[action, params]] : [])) ?? [
        ['Next', []],
      ],
    ),
  };
}

/** Throws `UnsupportedError` for a construct that the engine does not support. */
export function writeModel(syntax: SpecSyntax, cfg: Cfg, parts: ModelParts): Source<ModelData> {
  const unit = new ModelWriter(syntax, cfg);
  const expressions: CompiledExpression[] = [];
  for (const definition of parts.definitions) {
    try {
      expressions.push(unit.expression(definition));
    } catch (error) {
      if (!(error instanceof UnsupportedError)) throw error;
      // The compiler has registered functions that it did not finish, so start again.
      const definitions = parts.definitions.filter((each) => each !== definition);
      return writeModel(syntax, cfg, { ...parts, definitions });
    }
  }
  const { initial, next, ...behaviour } = behaviourOf(unit, cfg);
  if (next === undefined)
    throw new UnsupportedError('a specification without a next-state relation');
  unit.writer.defineSearch('init', initial, true, 'writeCompletions');
  unit.writer.defineSearch('step', [next], false);
  unit.exported.push('init', 'step');
  const compileConstraints = (all: readonly Property[], isAction = false): CompiledFormula[] =>
    all.map((property) => ({
      ...unit.formula(property.name, withinInstances(property), isAction),
      span: writtenSpan(property.term.span),
    }));
  const { term: init } = initial[0]!;
  const model = {
    ...writeDisjuncts(unit, next, parts.disjuncts),
    init: writtenSpan(writtenOperator(init)?.span ?? init.span),
    constants: cfg.constants
      .flatMap(({ name }) => syntax.named(name) ?? [])
      .filter(({ arity, level }) => arity === 0 && level === 0)
      .map((each) => unit.expression(each)),
    assumptions: parts.assumed.flatMap(({ name, body }) =>
      body ? [unit.formula(name, unit.reader.term(body), false)] : [],
    ),
    invariants: behaviour.invariants.map((each) => unit.property(each, false)),
    initialProperties: behaviour.initialProperties.map((each) => unit.property(each, false)),
    actionProperties: behaviour.steps.map((each) => unit.property(each, true)),
    propertyParts: unit.probes.definitions.map((probe) => ({
      ...labelsOf(parts.text, probe),
      text: oneLine(parts.text(quotedSpan(probe.span))),
      span: writtenSpan(probe.span),
    })),
    constraints: compileConstraints(behaviour.constraints),
    actionConstraints: compileConstraints(behaviour.stepConstraints, true),
    temporalProperties: [...new Set(behaviour.temporal.map(({ name }) => name))],
    restriction: findExtraSafetyConjunct(syntax, cfg),
    unassigned: parts.unassigned,
    checksDeadlock: cfg.checkDeadlock !== false,
  };
  const { code, data } = unit.finish(expressions);
  return { code, data: { ...data, ...model } };
}
