// Compiles parts of a model with probes, to explain a result after the search has ended.

import type { Cfg } from '../spec/cfg.ts';
import type { SpecSyntax } from '../spec/syntax.ts';
import { readBehaviour, type Subformula } from './behaviour.ts';
import type { Operand } from './compile/falsePart.ts';
import { Probes, type Probe } from './compile/probes.ts';
import { rootScope } from './compile/scope.ts';
import { StepCheckCompiler } from './compile/stepCheck.ts';
import { SearchCompiler } from './compile/steps.ts';
import type { CompiledCode, ProbedActions } from './program.ts';
import type { DefinitionReplacements } from './term.ts';
import { writerFor } from './write.ts';

export interface ProbedCode extends CompiledCode {
  readonly variables: readonly string[];
  readonly probes: readonly Probe[];
}

function prepare(syntax: SpecSyntax, cfg: Cfg) {
  const { reader, variables, c, writer } = writerFor(syntax, cfg);
  c.hasHost = c.isInTlcOrder = true;
  const probes = new Probes();
  const finish = (entry: string): ProbedCode => ({
    ...writer.finish([entry]),
    variables,
    probes: probes.definitions,
  });
  return { c, writer, probes, finish, behaviour: readBehaviour(reader, cfg, true) };
}

/**
 * Compiles a function `findCause`, which reports the false part of the first violated property in
 * the current step. Only `property` is evaluated, if the cfg has that name.
 */
export function writeCauses(
  syntax: SpecSyntax,
  cfg: Cfg,
  target: { isInvariant: boolean; isInitial: boolean; property: string | undefined },
): ProbedCode {
  const { isInvariant, isInitial, property } = target;
  const only = (names: readonly string[]): readonly string[] =>
    [...cfg.invariants, ...cfg.properties].includes(property ?? '')
      ? names.filter((name) => name === property)
      : names;
  const { c, writer, probes, finish, behaviour } = prepare(syntax, {
    ...cfg,
    invariants: isInvariant ? only(cfg.invariants) : [],
    properties: only(cfg.properties),
  });
  const { invariants, initialProperties, steps } = behaviour;
  const others = isInvariant ? [] : isInitial ? initialProperties : steps;
  c.code.defineFunction('findCause', [], () => {
    for (const each of [...others, ...invariants]) {
      const scope = writer.enterInstances(each, { ...rootScope, isNext: !steps.includes(each) });
      probes.writeCause(c, [each.term, scope], each.name);
    }
  });
  return finish('findCause');
}

/** Compiles a function `step`, which searches for the steps of Next that satisfy the constraints. */
export function writeProbedStep(syntax: SpecSyntax, cfg: Cfg): ProbedCode {
  const { c, writer, probes, finish, behaviour } = prepare(syntax, cfg);
  const { next, constraints, stepConstraints } = behaviour;
  const operand = (part: Subformula, isNext: boolean): Operand => [
    part.term,
    writer.enterInstances(part, { ...rootScope, isNext, isSearching: true }),
  ];
  c.code.defineFunction('step', [], () => {
    if (next === undefined) return;
    new SearchCompiler(c, undefined, undefined, probes).writeConjunction([
      operand(next, false),
      ...constraints.map((each) => operand(each, true)),
      ...stepConstraints.map((each) => operand(each, false)),
    ]);
  });
  return finish('step');
}

/** Compiles the actions of the step check as searches, with probes. */
export function writeProbedActions(
  syntax: SpecSyntax,
  cfg: Cfg,
  replacements: DefinitionReplacements | undefined,
): ProbedActions {
  const { reader, c, writer } = writerFor(syntax, cfg, replacements);
  const { next } = readBehaviour(reader, cfg);
  const probes = new Probes({ isResumable: true });
  const search = new SearchCompiler(c, undefined, undefined, probes);
  const stepCheck = new StepCheckCompiler(c);
  c.code.defineFunction('forEachCall', ['visit'], () => {
    if (next === undefined) return;
    const nextScope = writer.enterInstances(next, { ...rootScope, isSearching: true });
    stepCheck.forEachLeaf(next.term, nextScope, (number, leaf, scope, args) => {
      const { lines } = c.code.capture(() => search.writeCompletions(leaf, scope));
      const argumentList = c.thunk(() => `[${args().join(', ')}]`);
      c.code.add(`visit(${number}, ${argumentList}, () => {\n${lines}\n});`);
    });
  });
  return {
    ...writer.finish(['forEachCall']),
    probes: probes.definitions,
    leaves: stepCheck.leaves,
  };
}
