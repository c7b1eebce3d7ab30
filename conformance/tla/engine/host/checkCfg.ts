import type { Cfg } from '../../spec/cfg.ts';
import { checkCfg as checkNames } from '../../spec/checkCfg.ts';
import type { SpecSyntax } from '../../spec/syntax.ts';
import { UnsupportedError } from '../errors.ts';

/**
 * Rejects a cfg that the engine might interpret differently from TLC, for runs in which TLC does
 * not check the result.
 */
export function checkCfg(cfg: Cfg, syntax: SpecSyntax): void {
  checkNames(cfg, syntax);
  const rootAssignments = cfg.constants.filter(({ module }) => module === undefined);
  for (const { name, value } of rootAssignments.filter(({ kind }) => kind === '<-')) {
    if (value !== name && rootAssignments.some((other) => other.name === value))
      throw new UnsupportedError(
        `what ${name} <- ${value} means when the cfg also replaces ${value}`,
      );
  }
}
