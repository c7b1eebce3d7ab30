// Edits of a spec judged inside Node. What must hold: a mutant is killed by the invariant that TLC would name; where
// several things are wrong after as many steps, TLC says which it meets first.

import type { Limits } from '../engine/turns.ts';
import { Variants } from '../engine/variants.ts';
import { compareWithTlc, type EngineResult } from '../check/crossCheck.ts';
import { parseCfg, type Cfg } from '../spec/cfg.ts';
import type { SpecSource } from '../spec/sany.ts';
import { cfgText } from '../tlc/cfgText.ts';
import { applyEdit, type Mutant } from './edit.ts';
import { searched } from './searched.ts';
import type { MutantJudgement } from './verdict.ts';

interface EditOptions {
  readonly source: SpecSource;
  readonly limits: Limits;
  /** Path of a .cfg, or its text. */
  readonly cfg: string;
  readonly mutants: readonly Mutant[];
  readonly texts: ReadonlyMap<string, string>;
  /** The distinct states that TLC found in the unchanged model. */
  readonly distinct: number;
}

export class EngineEdits {
  readonly #mutants: readonly Mutant[];
  readonly #variants: Variants;
  readonly #limits: Limits;
  readonly #cfg: Cfg;
  readonly #compare: () => Promise<EngineResult>;
  #compared: Promise<EngineResult> | undefined;

  constructor({ source, limits, cfg, mutants, texts, distinct }: EditOptions) {
    this.#compare = () => compareWithTlc(distinct, { ...source, ...limits, cfg });
    this.#mutants = mutants.filter(({ kind }) => kind === 'spec');
    const variants = this.#mutants.map((mutant) => {
      const before = texts.get(mutant.file) ?? '';
      return { file: mutant.file, before, after: applyEdit(before, mutant) };
    });
    this.#variants = new Variants(source, variants);
    this.#limits = limits;
    this.#cfg = parseCfg(cfgText(cfg));
  }

  /** Undefined: TLC is to judge it. */
  async kill(mutant: Mutant): Promise<Omit<MutantJudgement, 'seconds'> | undefined> {
    // An engine that misjudges the unchanged model would kill every mutant.
    const { opinion } = await (this.#compared ??= this.#compare());
    if (opinion.status !== 'agreed') return undefined;
    const found = await searched(this.#variants, this.#mutants.indexOf(mutant), {
      cfg: this.#cfg,
      limits: this.#limits,
      isWholeLevel: true,
    });
    if (found === undefined || found.verdict === 'ok' || found.isOneOfSeveral) return undefined;
    const { property, verdict, trace } = found;
    const by = verdict === 'deadlock' ? verdict : property;
    if (by !== 'deadlock' && !this.#cfg.invariants.includes(by ?? '')) return undefined;
    const reason = `fails after ${trace.length} states`;
    return { verdict: 'killed', by: by!, reason, judgedBy: 'engine' };
  }
}
