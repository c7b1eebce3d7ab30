/**
 * Translates the PlusCal algorithms of a spec's modules in a temporary copy of its folder.
 *
 * Invariant: the user's files are modified only on request, and each is then replaced atomically.
 */
import { isUtf8 } from 'node:buffer';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { defaultInitValueLine, hasAlgorithm } from '../../tla/modules/pluscal.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { writeAtomically } from '../../base/io/writeAtomically.ts';
import { readText } from '../../base/io/utf8.ts';
import { cfgStem, readCfgText } from '../../tla/tlc/cfgText.ts';
import { type Spec, modulesWhere, translationOf } from '../../tla/tlc/currentTranslation.ts';
import type { JarOptions } from '../../tla/tlc/jar.ts';
import { replaceFile, makeStage } from '../../tla/tlc/stage.ts';
import type { SpecFiles } from './specFiles.ts';
import {
  withTranslation,
  AlgorithmMap,
  placeTranslation,
  registerAlgorithmMap,
} from '../../tla/modules/algorithmMap.ts';
import { asciiModule, conversionOf } from '../../tla/modules/unicode/conversion.ts';
import { readStoredModule } from '../../tla/modules/readModule.ts';
import { writtenModule } from '../../tla/modules/extendedCopy.ts';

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

async function writeTranslation(path: string, spec: Spec): Promise<void> {
  const bytes = await readFile(path);
  // Latin-1 preserves every byte of a comment that is not UTF-8.
  const encoding = isUtf8(bytes) ? 'utf8' : 'latin1';
  const written = bytes.toString(encoding);
  const stored = asciiModule(written);
  const { text } = await translationOf(path, stored, spec);
  const conversion = conversionOf(stored);
  const result = conversion ? withTranslation(written, text, conversion.lineCount) : text;
  if (result !== written) await writeAtomically(path, Buffer.from(result, encoding));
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
    onlyFiles: true,
    allowOverrides: options.allowOverrides === true,
  });
  try {
    const texts: string[] = [];
    for (const path of translated) {
      if (options.write) await writeTranslation(writtenModule(path), { ...spec, ...options });
      const stored = readStoredModule(path);
      const copy = join(stage.specs, basename(path));
      // Writing may move the algorithm, so the text is then translated again like any other.
      let checked = stored;
      if (!options.write || writtenModule(path) !== path) {
        const translation = await translationOf(path, stored, { ...spec, ...options });
        checked = placeTranslation(stored, translation);
        registerAlgorithmMap(new AlgorithmMap(stored, checked, translation));
      }
      texts.push(checked);
      await replaceFile(copy, checked);
    }
    const files: SpecFiles[] = [];
    for (const [index, each] of specsWithCfgs.entries()) {
      const folder = join(stage.folder, `cfg-${index}`);
      await mkdir(folder);
      const cfg = join(folder, `${cfgStem(each.cfg)}.cfg`);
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

/** Appends the line to the cfg, as the translator itself does. */
async function appendLine(path: string, line: string): Promise<void> {
  if (!path.endsWith('.tla')) return writeAtomically(path, `${readText(path).trimEnd()}\n${line}`);
  const header = new RegExp(
    String.raw`^-{4,}\s*CONFIG\s+${cfgStem(path).replace(/\W/g, '')}\b.*\r?\n`,
    'm',
  );
  // Latin-1 preserves every byte.
  const content = await readFile(path, 'latin1');
  await writeAtomically(path, Buffer.from(content.replace(header, `$&${line}`), 'latin1'));
}
