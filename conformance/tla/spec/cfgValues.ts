import { ValueTable } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';
import type { Cfg } from './cfg.ts';
import { collectModelValues } from './instances.ts';

/**
 * Collects the model values in the cfg's constants. Like TLC, this treats every bare name as one.
 */
export function modelValuesIn(cfg: Cfg): ReadonlySet<string> {
  const names = new Set<string>();
  const table = new ValueTable();
  for (const { kind, value } of cfg.constants) {
    if (kind !== '=') continue;
    try {
      collectModelValues(table.value(table.parse(value)), names);
    } catch (error) {
      // A malformed value is ignored here, because TLC reports it later.
      if (!(error instanceof ValueError)) throw error;
    }
  }
  return names;
}
