// Writes the cfg of a TLC run into its stage. If the run needs definitions that the spec lacks, they
// go into the stage's copy of the root module. A new root that extends it would hide its LOCAL
// definitions from the cfg.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { withDefinitions } from '../modules/withDefinitions.ts';
import { defineNumbers, numbersModule } from './cfgNumbers.ts';
import { cfgForJar } from './cfgSections.ts';
import type { Jar } from './jar.ts';
import type { TlcOptions } from './run.ts';
import { replaceFile, type Stage } from './stage.ts';
import { withStringOrder } from './stringOrder/internOrder.ts';
import { specOrder } from './stringOrder/specOrder.ts';

/**
 * TLC evaluates function constructors lazily. A search forces them when it fingerprints a state, but
 * a simulation does not. Successive states then share pending EXCEPTs, each of which TLC can apply
 * only once, and it prints them unevaluated or wrongly. Comparing a value with itself forces it.
 */
function evaluationInvariant({ mode }: TlcOptions): string[] {
  const variables = typeof mode === 'object' && 'simulate' in mode && mode.simulate.variables;
  if (!variables || variables.length === 0) return [];
  return [`BisimEvaluated == ${variables.map((name) => `${name} = ${name}`).join(' /\\ ')}`];
}

async function appendToModule(path: string, lines: readonly string[]): Promise<void> {
  // Latin-1 preserves every byte. The separator keeps an unfinished last definition an error.
  const extended = await readFile(path, 'latin1')
    .then((text) => withDefinitions(text, ['----', ...lines].join('\n')))
    .catch(() => undefined);
  // TLC reports a module that is missing or has no last line.
  if (extended !== undefined) await replaceFile(path, Buffer.from(extended, 'latin1'));
}

/** Returns the name of the module that TLC must check. Its cfg has the same name. */
export async function stageRoot(
  stage: Stage,
  options: TlcOptions,
  originalCfg: string,
  jar: Jar,
): Promise<string> {
  const root = options.root ?? basename(options.module, '.tla');
  const numbers = defineNumbers(originalCfg);
  const invariant = evaluationInvariant(options);
  const lines = [...numbers.lines, ...invariant];
  if (numbers.lines.length > 0) {
    await replaceFile(join(stage.specs, `${numbersModule.name}.tla`), numbersModule.text);
    lines.unshift(`INSTANCE ${numbersModule.name}`);
  }
  if (lines.length > 0) await appendToModule(join(stage.specs, `${root}.tla`), lines);
  let cfg = invariant.length === 0 ? numbers.cfg : `INVARIANT BisimEvaluated ${numbers.cfg}`;
  // Generated identifiers would change TLC's order of strings, and therefore the results of CHOOSE.
  // Variants need another order than TLC's own.
  const hasVariants = existsSync(join(stage.specs, 'Variants.tla'));
  if (options.root !== undefined || lines.length > 0 || hasVariants)
    cfg = withStringOrder(cfg, specOrder(options, originalCfg, jar));
  await replaceFile(join(stage.specs, `${root}.cfg`), cfgForJar(cfg, jar));
  return root;
}
