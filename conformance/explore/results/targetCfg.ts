import { formatCfg, parseCfg } from '../../spec/cfg.ts';
import type { Target } from './target.ts';

/** Applies a scenario's constants and invariants to the text of its cfg. */
export function targetCfg(text: string, target: Target): string {
  const { constants = {}, invariants, isUnconstrained } = target;
  if (target.constants === undefined && invariants === undefined && !isUnconstrained) return text;
  const cfg = parseCfg(text, target.cfg);
  return formatCfg({
    ...cfg,
    constants: [
      ...cfg.constants.filter(({ name }) => !Object.hasOwn(constants, name)),
      ...Object.entries(constants).map(([name, value]) => ({ name, kind: '=' as const, value })),
    ],
    ...(invariants && { invariants, properties: [] }),
    ...(isUnconstrained && { constraints: [], actionConstraints: [] }),
  });
}
