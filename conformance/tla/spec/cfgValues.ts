import { parseLiteral } from '../value/literal.ts';
import type { Cfg } from './cfg.ts';
import { collectModelValues } from './instances.ts';

/**
 * Collects the model values in the cfg's constants. Like TLC, this treats every bare name as one.
 */
export function modelValuesIn(cfg: Cfg): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { kind, value } of cfg.constants) {
    // A malformed value is ignored here, because TLC reports it later.
    const literal = kind === '=' ? parseLiteral(value) : undefined;
    if (literal !== undefined) collectModelValues(literal, names);
  }
  return names;
}
