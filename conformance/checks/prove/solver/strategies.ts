// Solver options. No single setting decides all quantified queries, so several are tried in order.

import type { SolverProgram } from './findSolver.ts';

type Options = Readonly<Record<string, string | number | boolean>>;

export interface Settings {
  /** The resource limit of each `check-sat`, in the solver's own deterministic units. */
  readonly rlimit: number;
  /** An index below `strategyCount`. The default is 0. */
  readonly strategy?: number;
  /** Lets the solver report which assumptions of `check-sat-assuming` it needed. */
  readonly producesCores?: boolean;
  /** Multiplies the CPU time after which a call counts as stalled. The default is 1. */
  readonly patience?: number;
}

const z3Defaults: Options = {
  // Z3's default tactic switches methods on timers, so its answers depend on the machine's load.
  'combined_solver.ignore_solver1': true,
};

const strategies: Readonly<Record<SolverProgram['name'], readonly Options[]>> = {
  z3: [
    { 'smt.qi.eager_threshold': 2 },
    { 'smt.qi.eager_threshold': 1, 'smt.arith.solver': 2 },
    { 'smt.ematching': false },
    { 'smt.qi.eager_threshold': 10, 'smt.random_seed': 1 },
    // Relevancy filtering hides the terms of the goal's other conjuncts, which triggers often need.
    { 'smt.qi.eager_threshold': 4, 'smt.arith.solver': 2, 'smt.relevancy': 0 },
  ],
  cvc5: [{ 'enum-inst': true }, { 'nl-ext-tplanes': true }, { 'finite-model-find': true }],
};

/** The strategy of either solver that is best at finding models of quantified formulas. */
export const modelStrategy = 2;

/** The strategy of Z3 that instantiates quantifiers most readily. */
export const eagerStrategy = 3;

export function strategyCount({ name }: SolverProgram): number {
  return strategies[name].length;
}

/** The commands that precede a script. */
export function preamble(
  { name }: SolverProgram,
  { rlimit, strategy = 0, producesCores }: Settings,
): string {
  const options: Options = {
    'produce-models': true,
    ...(producesCores && { 'produce-unsat-assumptions': true }),
    ...(name === 'z3' ? { ...z3Defaults, rlimit } : { 'rlimit-per': rlimit }),
    ...strategies[name][strategy],
  };
  const lines = Object.entries(options).map(([key, value]) => `(set-option :${key} ${value})\n`);
  // Z3's library creates its solver before the first command, and some options apply only to a new one.
  return lines.join('') + (name === 'cvc5' ? '(set-logic ALL)\n' : '(reset-assertions)\n');
}
