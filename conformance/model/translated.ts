/**
 * A spec with its PlusCal algorithm translated afresh, beside copies of the modules it extends. What must
 * hold: the user's file changes only where they ask for that, and then whole or not at all.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { defaultLine, hasAlgorithm } from '../sources/pluscal.ts';
import { UsageError } from '../sources/usageError.ts';
import { writeAtomically } from '../sources/writeAtomically.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import type { JarOptions } from '../tlc/jar.ts';
import { makeStage } from '../tlc/stage.ts';
import { translate } from '../tlc/translate.ts';
import type { SpecFiles } from './specFiles.ts';

interface Translated {
  /** The same spec under the same cfgs, in a folder of its own. */
  readonly files: readonly SpecFiles[];
  remove(): Promise<void>;
}

interface TranslateOptions {
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
  /** The user's own file is to have the new translation too. */
  readonly write: boolean;
}

/** `all`: one spec under each of its cfgs. */
export async function translated(
  all: readonly [SpecFiles, ...SpecFiles[]],
  o: TranslateOptions,
): Promise<Translated> {
  const { module } = all[0];
  const name = basename(module, '.tla');
  const before = await readFile(module, 'utf8');
  if (!hasAlgorithm(before)) {
    const next = 'Leave out --translate, or name the module that has one.';
    throw new UsageError('no-algorithm', `${name}.tla holds no PlusCal algorithm`, next);
  }
  const stage = await makeStage({ module });
  try {
    const text = await translate(stage, name, o);
    if (o.write && text !== before) await writeAtomically(module, text);
    const files: SpecFiles[] = [];
    for (const [number, each] of all.entries()) {
      const folder = join(stage.folder, `cfg-${number}`);
      await mkdir(folder);
      const cfg = join(folder, basename(each.cfg));
      const given = readCfgText(each.cfg);
      const missing = lacksDefault(given, text) ? `${defaultLine}\n` : '';
      await writeFile(cfg, `${given}\n${missing}`);
      if (o.write && missing !== '') await appendLine(each.cfg, missing);
      files.push({ ...each, module: join(stage.specs, `${name}.tla`), cfg });
    }
    return { files, remove: () => stage.remove() };
  } catch (error) {
    await stage.remove();
    throw error;
  }
}

/** Procedures and variables without a value begin as this constant, which the translator declares. */
function lacksDefault(cfg: string, translation: string): boolean {
  return /^CONSTANT defaultInitValue/m.test(translation) && !/\bdefaultInitValue\b/.test(cfg);
}

/** As the translator itself does; in a cfg of two bytes a character the line would be noise. */
async function appendLine(path: string, line: string): Promise<void> {
  const text = await readFile(path);
  if (!text.includes(0)) await writeAtomically(path, `${text.toString('utf8').trimEnd()}\n${line}`);
}
