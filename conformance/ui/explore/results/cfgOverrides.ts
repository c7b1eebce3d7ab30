import type { SavedModel } from '../../../results/schemas/scenario.ts';
import { formatCfg, parseCfg } from '../../../tla/spec/cfg.ts';
import { readCfgText } from '../../../tla/tlc/cfgText.ts';

/**
 * The text of a cfg with the target's constants and invariants. If the target
 * `isUnconstrained`, also removes the cfg's state and action constraints.
 */
export function overriddenCfgText(path: string, target: Omit<SavedModel, 'spec' | 'cfg'>): string {
  const text = readCfgText(path);
  const { constants = {}, invariants, isUnconstrained } = target;
  if (target.constants === undefined && invariants === undefined && !isUnconstrained) return text;
  const cfg = parseCfg(text, path);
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
