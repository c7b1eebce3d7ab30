// Helpers that run Bisim's own evaluator (the engine) and the SMT solver on a parsed module. One
// module holds many test cases, so that the slow TLA+ parser (SANY) starts only once.
import { afterAll } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { readProgram } from '../../../../conformance/tla/engine/readProgram.ts';
import { EvaluationError } from '../../../../conformance/tla/engine/errors.ts';
import { openSolver, type Answer } from '../../../../conformance/checks/prove/solver/solver.ts';
import { translate } from '../../../../conformance/tla/smt/translate.ts';
import { Untranslatable, type Translation } from '../../../../conformance/tla/smt/translation.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { exportXml, readExport } from '../../../../conformance/tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../../../conformance/tla/spec/syntax.ts';
import { isLong } from '../../../tier.ts';

/** Returns BISIM_SEED (by default 1), or `longTierCount` consecutive seeds if BISIM_LONG=1. */
export function seeds(longTierCount: number): number[] {
  const first = Number(process.env['BISIM_SEED'] ?? 1);
  return Array.from({ length: isLong ? longTierCount : 1 }, (_, i) => first + i);
}

export type SolverCheck = (script: string) => Promise<Answer>;

/**
 * Opens a solver that is closed after the file's tests. `rlimit` is its resource limit per query.
 */
export async function solverForTests(rlimit = 200_000): Promise<SolverCheck> {
  const solver = await openSolver();
  afterAll(solver.close);
  return (script) => solver.check(script, { rlimit });
}

export interface ParsedModule {
  readonly module: string;
  readonly syntax: SpecSyntax;
}

export async function parse(module: string): Promise<ParsedModule> {
  return { module, syntax: readExport(await exportXml({ module })) };
}

/**
 * Compiles the spec for the engine. The order of strings is arbitrary: it affects only
 * CHOOSE, and a proof must hold for any order.
 */
export async function programOf(
  { module, syntax }: ParsedModule,
  cfgText: string,
  stringOrder: readonly string[] = [],
): Promise<Program> {
  return (await readProgram({ module, cfgText, stringOrder }, syntax)).program;
}

export function tryEvaluate<T>(evaluate: () => T): T | undefined {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof EvaluationError) return undefined;
    throw error;
  }
}

export function catchUntranslatable<T>(run: () => T): T | Untranslatable {
  try {
    return run();
  } catch (error) {
    if (error instanceof Untranslatable) return error;
    throw error;
  }
}

export async function engineVerdict(spec: ParsedModule, cfgText: string): Promise<string> {
  const program = await programOf(spec, cfgText);
  return tryEvaluate(() => explore(program, { checkDeadlock: false }).verdict) ?? 'error';
}

/**
 * Translates the spec with the invariants and properties of the cfg. The constants named in `open`
 * stay symbolic instead of taking the cfg's values.
 */
export function translationOf(
  spec: ParsedModule,
  cfgText: string,
  open: readonly string[] = [],
  lemmas: readonly string[] = [],
): Translation {
  const cfg = parseCfg(cfgText);
  const { invariants, properties } = cfg;
  return translate({ syntax: spec.syntax, cfg, invariants, lemmas, properties, open });
}

/**
 * Returns `proved`, or the reason why the first failing obligation fails. Unlike `prove`, this runs
 * neither the engine nor the vacuity checks, which could mask a wrong translation.
 */
export async function proofResult(
  { obligations }: Translation,
  check: SolverCheck,
): Promise<string> {
  for (const { kind, queries } of obligations)
    for (const query of queries) {
      const answer = await check(query.script());
      if (answer === 'unknown') return answer;
      if (answer === 'sat') return query.undefinedAt?.reason ?? `${kind} fails`;
    }
  return 'proved';
}

export class Tally {
  readonly counts: Record<string, number> = {};

  add(outcome: string): void {
    this.counts[outcome] = this.countOf(outcome) + 1;
  }

  countOf(outcome: string): number {
    return this.counts[outcome] ?? 0;
  }
}
