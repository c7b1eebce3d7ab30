/** Describes the state of a file or a folder cheaply, so that a watcher can tell when it has changed. */
import fs from 'node:fs';

/** What matters of a folder: that it exists, all of its names, or those of possible inputs. */
export type View = 'presence' | 'content' | 'inputs';

export interface FileStamp {
  readonly path: string;
  readonly view: View;
  /** Differs once a file is written or replaced. Absent for a folder. */
  readonly stamp?: string;
  readonly isEmpty?: boolean;
  /** Those of a folder. */
  readonly names?: readonly string[];
  /** 0 if the path is missing. */
  readonly changeMs: number;
}

export const sourceName: RegExp =
  /\.(?:[cm]?[jt]sx?|py|go|rs|java|kt|scala|clj|[cf]s|rb|php|pl|lua|exs?|erl|hs|ml|c|cc|cpp|h|hpp|zig|swift|dart|jl|sh|sql)$/;
const specName = /\.(?:tla|cfg)$|^(?:tsconfig.*|package|models)\.json$/;
const temporaryName = /^\.?#|~$|\.sw[a-z]$|^\.DS_Store$/;

/** Taken before they are observed. */
const { readdirSync, statSync } = fs;

export function inspect(path: string, view: View): FileStamp {
  const missing = { path, view, stamp: 'missing', changeMs: 0 };
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return missing;
    const { ino, size, mtimeMs, ctimeMs: changeMs } = stats;
    if (stats.isDirectory() && view !== 'presence')
      return { path, view, names: namesIn(path, view), changeMs };
    const stamp = stats.isFile() ? `${ino} ${size} ${mtimeMs} ${changeMs}` : String(ino);
    return { path, view, stamp, isEmpty: size === 0, changeMs };
  } catch {
    return missing;
  }
}

function namesIn(folder: string, view: View): string[] {
  const names = readdirSync(folder).filter((name) => !temporaryName.test(name));
  if (view === 'content') return names;
  return names.filter((name) => sourceName.test(name) || specName.test(name));
}
