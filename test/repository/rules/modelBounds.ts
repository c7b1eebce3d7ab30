// Computes the numbers and set sizes that bound a finite model, for specs/README.md.

import type { Cfg, CfgConstant } from '../../../conformance/tla/spec/cfg.ts';

/** A finite model: a cfg, and the definitions to which its constants may refer. */
export interface ModelInstance {
  readonly cfg: Cfg;
  /** The text of the root module and of the modules that it extends. */
  readonly definitions: string;
}

/**
 * Returns a constant's value or size, or undefined unless it is a literal number, range or flat
 * set.
 */
export function sizeOf({ kind, value }: CfgConstant, definitions: string): number | undefined {
  const definition = (): string =>
    new RegExp(`^${value} ==(.*(?:\\n +.*)*)`, 'm').exec(definitions)?.[1] ?? '';
  const text = (kind === '=' ? value : definition()).replace(/\\\*.*|\s/g, '');
  if (/^\d+$/.test(text)) return Number(text);
  const range = /^(\d+)\.\.(\d+)$/.exec(text);
  if (range) return Number(range[2]) - Number(range[1]) + 1;
  if (text === '{}') return 0;
  return /^\{[\w",]+\}$/.test(text) ? text.split(',').length : undefined;
}

/** The maximum of each constant that has a size in every instance, as `Name≤3`. */
export function boundsOf(instances: readonly ModelInstance[]): string[] {
  const maxima = new Map<string, number>();
  for (const { cfg, definitions } of instances) {
    for (const constant of cfg.constants) {
      const size = sizeOf(constant, definitions) ?? Infinity;
      maxima.set(constant.name, Math.max(size, maxima.get(constant.name) ?? 0));
    }
  }
  return [...maxima].filter(([, size]) => size < Infinity).map(([name, size]) => `${name}≤${size}`);
}
