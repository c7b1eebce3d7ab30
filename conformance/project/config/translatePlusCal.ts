/**
 * Translates the PlusCal algorithms of a spec's modules in a temporary copy of its folder.
 *
 * Invariant: the user's files are modified only on request, and each is then replaced atomically.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { defaultInitValueLine, hasAlgorithm } from '../../tla/modules/pluscal.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { writeAtomically } from '../../base/io/writeAtomically.ts';
import { readCfgText } from '../../tla/tlc/cfgText.ts';
import { modulesWhere, translationOf } from '../../tla/tlc/currentTranslation.ts';
import type { JarOptions } from '../../tla/tlc/jar.ts';
import { makeStage } from '../../tla/tlc/stage.ts';
import type { SpecFiles } from './specFiles.ts';
import {
  AlgorithmMap,
  placeTranslation,
  registerAlgorithmMap,
} from '../../tla/modules/algorithmMap.ts';

export interface TranslatedSpec {
  /** The spec with each of its cfgs, in the temporary folder. */
  readonly files: readonly SpecFiles[];
  remove(): Promise<void>;
}

interface TranslateOptions {
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
  readonly allowOverrides?: boolean;
  /** Whether to also write the translations to the user's files. */
  readonly write: boolean;
}

function modulesToTranslate(files: SpecFiles): string[] {
  const paths = modulesWhere(files, hasAlgorithm);
  if (paths.length > 0) return paths;
  const hint = 'Leave out --translate, or name the module that has one.';
  throw new UsageError(
    'no-algorithm',
    `${basename(files.module)} holds no PlusCal algorithm`,
    hint,
  );
}

/** Translates the spec. `specsWithCfgs` lists that same spec once for each of its cfgs. */
export async function translatePlusCal(
  specsWithCfgs: readonly SpecFiles[],
  options: TranslateOptions,
): Promise<TranslatedSpec> {
  const spec = specsWithCfgs[0]!;
  const translated = modulesToTranslate(spec);
  const stage = await makeStage({
    module: spec.module,
    allowOverrides: options.allowOverrides === true,
  });
  try {
    const texts: string[] = [];
    for (const path of translated) {
      const stored = await readFile(path, 'utf8');
      const translation = await translationOf(path, stored, { ...spec, ...options });
      const { text } = translation;
      texts.push(text);
      const written = options.write ? text : stored;
      const checked = placeTranslation(written, translation);
      // Writing may move the algorithm, so the text is then translated again like any other.
      if (!options.write) registerAlgorithmMap(new AlgorithmMap(written, checked, translation));
      const copy = join(stage.specs, basename(path));
      // The copy of a read-only file is read-only too.
      await rm(copy, { force: true });
      await writeFile(copy, checked);
      if (options.write && text !== stored) await writeAtomically(path, text);
    }
    const files: SpecFiles[] = [];
    for (const [index, each] of specsWithCfgs.entries()) {
      const folder = join(stage.folder, `cfg-${index}`);
      await mkdir(folder);
      const cfg = join(folder, basename(each.cfg));
      const cfgText = readCfgText(each.cfg);
      const isMissing = texts.some((text) => lacksDefaultInitValue(cfgText, text));
      const missingLine = isMissing ? `${defaultInitValueLine}\n` : '';
      await writeFile(cfg, `${cfgText}\n${missingLine}`);
      if (options.write && isMissing) await appendLine(each.cfg, missingLine);
      files.push({ ...each, module: join(stage.specs, basename(spec.module)), cfg });
    }
    return { files, remove: () => stage.remove() };
  } catch (error) {
    await stage.remove();
    throw error;
  }
}

/**
 * Whether the cfg fails to assign `defaultInitValue`. The translator declares that constant for
 * procedures and uninitialized variables.
 */
function lacksDefaultInitValue(cfg: string, translation: string): boolean {
  return /^CONSTANT defaultInitValue/m.test(translation) && !/\bdefaultInitValue\b/.test(cfg);
}

/**
 * Appends the line to the cfg, as the translator itself does. A UTF-16 cfg is left alone, because
 * the line would corrupt it.
 */
async function appendLine(path: string, line: string): Promise<void> {
  const text = await readFile(path);
  if (!text.includes(0)) await writeAtomically(path, `${text.toString('utf8').trimEnd()}\n${line}`);
}
