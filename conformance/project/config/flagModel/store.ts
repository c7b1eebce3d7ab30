/**
 * Keeps the generated cfgs of flag models in the cache, each beside a record of what the user wrote.
 *
 * Invariant: the path of a generated cfg is never saved, nor printed in a command. The user's cfg
 * and flags are, so that they work on another machine and follow edits of that cfg.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';
import { hashParts } from '../../../base/cache/contentHash.ts';
import { makeFolder } from '../../../base/io/makeFolder.ts';
import { writeAtomicallySync } from '../../../base/io/writeAtomically.ts';
import { modelArguments, type ModelFlags } from './modelFlags.ts';

export interface WrittenModel {
  /** The absolute path of the user's cfg or, if there is none, of the spec. */
  readonly cfg: string;
  /** Present for a flag model. */
  readonly flags?: ModelFlags;
}

const folderName = /^bisim-model-[\da-f]{16}$/;
const recordName = 'written.json';
/** Longer than any time limit, so that no running command loses its cfg. */
const unusedMsMax = 30 * 24 * 3_600_000;

export function writtenModel(cfg: string): WrittenModel {
  if (!folderName.test(basename(dirname(cfg)))) return { cfg };
  return JSON.parse(readFileSync(join(dirname(cfg), recordName), 'utf8')) as WrittenModel;
}

export const writtenCfg = (cfg: string): string => writtenModel(cfg).cfg;

/** The arguments that select the model of this cfg in a command that runs in `cwd`. */
export function cfgArguments(path: string, cwd: string): string[] {
  const { cfg, flags } = writtenModel(path);
  return modelArguments(relative(cwd, cfg), flags);
}

function removeUnused(parent: string): void {
  for (const name of readdirSync(parent).filter((each) => folderName.test(each))) {
    const usedMs = statSync(join(parent, name), { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (usedMs < Date.now() - unusedMsMax)
      rmSync(join(parent, name), { recursive: true, force: true });
  }
}

let fallbackFolder: string | undefined;

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-models-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Returns the path of the generated cfg, which depends only on the arguments. */
export function storeCfg(name: string, text: string, written: WrittenModel): string {
  const record = JSON.stringify(written);
  const writeIn = (parent: string): string => {
    const folder = join(parent, `bisim-model-${hashParts([text, record]).slice(0, 16)}`);
    const path = join(folder, `${name}.cfg`);
    makeFolder(folder);
    writeAtomicallySync(join(folder, recordName), record);
    writeAtomicallySync(path, text);
    removeUnused(parent);
    return path;
  };
  try {
    return writeIn(cacheFolder('models'));
  } catch {
    // A check does not need a cache that can be written.
    fallbackFolder ??= temporaryFolder();
    return writeIn(fallbackFolder);
  }
}
