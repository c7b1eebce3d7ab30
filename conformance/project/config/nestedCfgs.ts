/** Finds the cfgs in the subdirectories of a spec directory. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A spec directory may be the root of a large project. */
const depthMax = 2;

/** Other tools also use the extension. */
const isModelCfg = (path: string): boolean =>
  /^\s*(SPECIFICATION|INIT)\s/m.test(readFileSync(path, 'utf8'));

/** Returns absolute paths. The folders in `excluded` are not entered. */
export function nestedCfgs(folder: string, excluded: readonly string[], depth = 0): string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const { name } = entry;
      const path = join(folder, name);
      if (entry.isFile()) return depth > 0 && name.endsWith('.cfg') && isModelCfg(path) ? path : [];
      const isSkipped = name.startsWith('.') || name === 'node_modules' || excluded.includes(path);
      return entry.isDirectory() && depth < depthMax && !isSkipped
        ? nestedCfgs(path, excluded, depth + 1)
        : [];
    });
  } catch (error) {
    // What the user cannot read is not one of their models.
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return [];
  }
}
