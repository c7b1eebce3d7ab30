// Compiles a model's program (its spec and cfg as JavaScript), with strings in the order in which
// TLC would see them. Everything that needs the compiler or the syntax tree of SANY, the TLA+
// parser, is imported through this file, because a cached program needs neither.

import type { Disjunct } from '../spec/actions.ts';
import { parseCfg } from '../spec/cfg.ts';
import { leavesOf, type BehaviourSource } from '../spec/declarations.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import { getJar } from '../tlc/jar.ts';
import { moduleTexts, specOrder, type ModuleTexts } from '../tlc/stringOrder/specOrder.ts';
import type { Action } from './actionSteps.ts';
import { ifEvaluable } from './filters.ts';
import { Lasso } from './lasso.ts';
import type { ModelSource } from './loadProgram.ts';
import {
  instantiateCode,
  startProgram,
  toBytes,
  type Program,
  type CompiledSpec,
  type ProbedActions,
} from './program.ts';
import type { MemoizedCode } from './memo/searchMemo.ts';
import { UnsupportedError } from './errors.ts';
import { withPortableForm } from './search/portableProgram.ts';
import type { DefinitionReplacements } from './term.ts';
import { parseState } from './tlaValues.ts';
import { FirstSeenOrder, type OrderRules } from './value/tlcOrder.ts';
import type { TlcOrder, Value } from './value/value.ts';
import { writeMemoized } from './memo/writeMemoized.ts';
import { writeArguments } from './writeArguments.ts';
import { writeProbedActions } from './writeProbed.ts';
import { writeConstants, writeProgram, writeProperties, type WriteOptions } from './write.ts';

/** Returns the rules for TLC's order of values, which differ in TLC 1.8 (`jar.rolling`). */
export async function orderRules(source: ModelSource): Promise<OrderRules> {
  const jar = await getJar(source.jar);
  return {
    words: source.stringOrder ?? specOrder(source, source.cfgText, jar),
    isDomainFirst: jar.rolling,
  };
}

/**
 * Compiles constants under the cfg, and returns a function that evaluates them. Throws
 * `UnsupportedError` or `EvaluationError` if it cannot.
 */
export async function readConstants(
  source: ModelSource,
  syntax: SpecSyntax,
  constants: readonly string[],
): Promise<() => ReadonlyMap<string, Value>> {
  const order = new FirstSeenOrder(await orderRules(source));
  const compiled = writeConstants(syntax, parseCfg(source.cfgText), constants);
  const { functions } = instantiateCode(compiled, { order });
  return () => new Map(constants.map((name, i) => [name, functions[`constant${i}`]!() as Value]));
}

interface CompiledArguments {
  readonly assumptionsHold: () => boolean;
  /** Visits the arguments of the disjunct with this index, in TLC's order. */
  readonly forEachCombination: (index: number, visit: (values: readonly Value[]) => void) => void;
}

/** Like `readConstants`, for the constant arguments of the disjuncts of Next. */
export async function readArguments(
  source: ModelSource & BehaviourSource,
  syntax: SpecSyntax,
  disjuncts: readonly Disjunct[],
): Promise<CompiledArguments> {
  const order = new FirstSeenOrder(await orderRules(source));
  const texts = moduleTexts(source, await getJar(source.jar));
  const compiled = writeArguments(syntax, parseCfg(source.cfgText), {
    disjuncts,
    leaves: leavesOf(syntax, source),
    assumptions: checkedAssumptions(syntax, texts, false),
  });
  const { functions } = instantiateCode(compiled, { order });
  return {
    assumptionsHold: () => functions['assumptionsHold']!() === true,
    forEachCombination: (index, visit) => void functions[`arguments${index}`]!(visit),
  };
}

/**
 * Returns a function that finds the first PROPERTY of the cfg that is false on a lasso, a behaviour
 * that ends in a loop. Throws `UnsupportedError` or `EvaluationError` if it cannot decide.
 */
export async function readProperties(
  source: ModelSource,
  syntax: SpecSyntax,
): Promise<
  (states: readonly Readonly<Record<string, string>>[], loopStart: number) => string | undefined
> {
  const cfg = parseCfg(source.cfgText);
  const compiled = writeProperties(syntax, cfg);
  const { functions } = instantiateCode(compiled, {
    order: new FirstSeenOrder(await orderRules(source)),
  });
  return (states, loopStart) => {
    const parsedStates = states.map((state) => parseState(compiled.variables, state));
    const lasso = new Lasso(parsedStates, loopStart, functions['setStep']!);
    return cfg.properties.find((_, i) => functions[`holds${i}`]!(lasso) !== true);
  };
}

/**
 * Returns the assumptions that TLC checks, which excludes AXIOMs. SANY exports both alike, so the
 * source text is used to tell them apart.
 */
export function checkedAssumptions(
  syntax: SpecSyntax,
  texts: ModuleTexts,
  isModified: boolean,
): readonly Definition[] {
  return syntax.assumptions.filter(({ span }) => {
    const text = texts(span.module) ?? '';
    if (!text.includes('AXIOM')) return true;
    // The positions in a modified spec do not match its source text.
    if (isModified) throw new UnsupportedError(`a changed spec with an AXIOM in ${span.module}`);
    return text.split('\n')[span.line - 1]?.startsWith('AXIOM', span.column - 1) !== true;
  });
}

/** A program together with the compiled data that it was started from. */
export interface ProgramWithSource {
  readonly program: Program;
  /** The actions that `program` has. */
  readonly actions: readonly Action[];
  readonly compiledSpec: CompiledSpec;
  /** Compiles the variant that tracks source positions. */
  readonly trackingVariant: () => CompiledSpec;
  /** Compiles the code for `Program.startMemoized` once. Returns undefined if there can be none. */
  readonly memoizedCode: () => MemoizedCode | undefined;
  /** Compiles the code for `Program.probedActions` once, if the source has `explainsSteps`. */
  readonly probedActions: () => ProbedActions | undefined;
  readonly rules: OrderRules;
  /** The order of values that `program` uses. */
  readonly order: TlcOrder;
  /** Compiles further actions of the same model, without its properties. */
  readonly withActions: (options: Pick<WriteOptions, 'actions' | 'probes'>) => Program;
}

/**
 * Compiles and starts a program. Throws `UnsupportedError` for constructs that the engine does not
 * implement. The last argument replaces definitions of the spec, as in a mutant.
 */
export async function readProgram(
  source: ModelSource & Pick<WriteOptions, 'omitsNext'>,
  syntax: SpecSyntax,
  replacements?: DefinitionReplacements,
): Promise<ProgramWithSource> {
  const texts = moduleTexts(source, await getJar(source.jar));
  const rules = await orderRules(source);
  const assumptions = checkedAssumptions(syntax, texts, replacements !== undefined);
  const cfg = parseCfg(source.cfgText);
  const { host } = source;
  const order = host?.order ?? new FirstSeenOrder(rules);
  const compile = (tracksPosition: boolean, optionOverrides: Partial<WriteOptions>): CompiledSpec =>
    writeProgram(syntax, cfg, {
      withStepCheck: source.withStepCheck === true && !tracksPosition,
      hasHost: host !== undefined,
      withTemporal: source.withTemporal === true,
      withNestedSafety: source.withNestedSafety === true,
      refusesLate: source.refusesLate === true,
      inTlcOrder: source.inTlcOrder === true,
      replacements,
      tracksPosition,
      omitsNext: source.omitsNext === true,
      actions: source.actions,
      reportsGuards: source.reportsGuards,
      requirements: source.requirements,
      assumed: assumptions,
      ...optionOverrides,
    });
  let probed: ProbedActions | undefined;
  // A spec whose probes cannot be compiled still has its steps checked.
  const probedActions = (): ProbedActions | undefined =>
    source.explainsSteps
      ? (probed ??= ifEvaluable(() => writeProbedActions(syntax, cfg, replacements)))
      : undefined;
  const start = (
    compiled: CompiledSpec,
    optionOverrides: Partial<WriteOptions>,
    memoizedCode?: () => MemoizedCode | undefined,
  ): Program =>
    startProgram(compiled, {
      order,
      host,
      trackingVariant: () => start(compile(true, optionOverrides), optionOverrides),
      memoizedCode,
      probedActions,
    });
  const compiled = compile(false, {});
  // These options serve other uses than a search, and the memoized code does not implement them.
  const canMemoize = !host && !source.withStepCheck && !source.actions && !source.requirements;
  let memoized: MemoizedCode | undefined;
  const memoizedCode = (): MemoizedCode | undefined =>
    canMemoize ? (memoized ??= writeMemoized(syntax, cfg, compiled, replacements)) : undefined;
  const program = start(compiled, {}, memoizedCode);
  if (host === undefined)
    withPortableForm(program, () => {
      const code = memoizedCode();
      return { compiledSpec: toBytes(compiled), memoizedCode: code && toBytes(code), rules };
    });
  return {
    program,
    actions: source.actions ?? [],
    compiledSpec: compiled,
    trackingVariant: () => compile(true, {}),
    memoizedCode,
    probedActions,
    rules,
    order,
    withActions: (options) => {
      const optionOverrides = { ...options, omitsNext: true, requirements: [], assumed: [] };
      return start(compile(false, optionOverrides), optionOverrides);
    },
  };
}
