// Compiles a model's program from its spec, with strings in the order in which TLC would see them.
// Everything that needs SANY's syntax tree or the compiler is imported through this file, because a
// cached program needs neither.

import { parseCfg } from '../spec/cfg.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import { getJar } from '../tlc/jar.ts';
import { moduleTexts, specOrder, type ModuleTexts } from '../tlc/stringOrder/specOrder.ts';
import type { Action } from './actionSteps.ts';
import { Lasso } from './lasso.ts';
import type { ModelSource } from './loadProgram.ts';
import { started, startProgram, type Program, type CompiledSpec } from './program.ts';
import { UnsupportedError } from './refused.ts';
import type { Instead } from './term.ts';
import { parseState } from './tlaValues.ts';
import { MetOrder, type OrderRules } from './value/tlcOrder.ts';
import type { Value } from './value/value.ts';
import { writeConstants, writeProgram, writeProperties, type WriteOptions } from './write.ts';

export async function orderRules(o: ModelSource): Promise<OrderRules> {
  const jar = await getJar(o.jar);
  return { words: o.stringOrder ?? specOrder(o, o.cfgText, jar), isDomainFirst: jar.rolling };
}

/** Evaluates constants under the cfg. Throws `UnsupportedError` or `EvaluationError` if it cannot. */
export async function readConstants(
  o: ModelSource,
  syntax: SpecSyntax,
  constants: readonly string[],
): Promise<() => ReadonlyMap<string, Value>> {
  const order = new MetOrder(await orderRules(o));
  const written = writeConstants(syntax, parseCfg(o.cfgText), constants);
  const { made } = started(written, { order });
  return () => new Map(constants.map((name, i) => [name, made[`constant${i}`]!() as Value]));
}

/**
 * Returns a function that tests whether every PROPERTY of the cfg holds on a lasso. Throws
 * `UnsupportedError` or `EvaluationError` if it cannot decide.
 */
export async function readProperties(
  o: ModelSource,
  syntax: SpecSyntax,
): Promise<(states: readonly Readonly<Record<string, string>>[], loopStart: number) => boolean> {
  const written = writeProperties(syntax, parseCfg(o.cfgText));
  const { made } = started(written, { order: new MetOrder(await orderRules(o)) });
  return (states, loopStart) => {
    const rows = states.map((state) => parseState(written.variables, state));
    return made['holds']!(new Lasso(rows, loopStart, made['setStep']!)) === true;
  };
}

/**
 * Returns the assumptions that TLC checks, which excludes AXIOMs. SANY exports both alike, so the
 * source text is used to tell them apart.
 */
export function assumedIn(
  syntax: SpecSyntax,
  texts: ModuleTexts,
  isVariant: boolean,
): readonly Definition[] {
  return syntax.assumptions.filter(({ span }) => {
    const text = texts(span.module) ?? '';
    if (!text.includes('AXIOM')) return true;
    // The positions in a modified spec do not match its source text.
    if (isVariant) throw new UnsupportedError(`a changed spec with an AXIOM in ${span.module}`);
    return text.split('\n')[span.line - 1]?.startsWith('AXIOM', span.column - 1) !== true;
  });
}

/** A program together with the compiled data that it was started from. */
export interface ReadProgram {
  readonly program: Program;
  /** The actions that `program` has. */
  readonly actions: readonly Action[];
  readonly written: CompiledSpec;
  /** Compiles the variant that tracks source positions. */
  readonly noting: () => CompiledSpec;
  readonly rules: OrderRules;
  /** Compiles further actions of the same model, without its properties. */
  readonly withActions: (o: Pick<WriteOptions, 'actions' | 'probes'>) => Program;
}

/**
 * Compiles and starts a program. Throws `UnsupportedError` for constructs that the engine does not
 * implement. The last argument replaces definitions of the spec, as in a mutant.
 */
export async function readProgram(
  o: ModelSource,
  syntax: SpecSyntax,
  instead?: Instead,
): Promise<ReadProgram> {
  const texts = moduleTexts(o, await getJar(o.jar));
  const rules = await orderRules(o);
  const assumed = assumedIn(syntax, texts, instead !== undefined);
  const cfg = parseCfg(o.cfgText);
  const { host } = o;
  const order = host?.order ?? new MetOrder(rules);
  const write = (isNoting: boolean, changes: Partial<WriteOptions>): CompiledSpec =>
    writeProgram(syntax, cfg, {
      isOracle: o.isOracle === true && !isNoting,
      hasHost: host !== undefined,
      instead,
      isNoting,
      actions: o.actions,
      reportsGuards: o.reportsGuards === true,
      requirements: o.requirements,
      assumed,
      ...changes,
    });
  const start = (written: CompiledSpec, changes: Partial<WriteOptions>): Program =>
    startProgram(written, { order, host, noting: () => start(write(true, changes), changes) });
  const written = write(false, {});
  return {
    program: start(written, {}),
    actions: o.actions ?? [],
    written,
    noting: () => write(true, {}),
    rules,
    withActions: (options) => {
      const changes = { ...options, omitsNext: true, requirements: [], assumed: [] };
      return start(write(false, changes), changes);
    },
  };
}
