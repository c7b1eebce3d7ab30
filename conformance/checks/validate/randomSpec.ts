/** A spec that draws a value rejects every trace that has drawn another, which shows nothing. */
import { UsageError } from '../../base/errors/usageError.ts';
import { randomOperator } from '../../tla/modules/repeatable.ts';
import { formatCfg } from '../../tla/spec/cfg.ts';
import type { LoadedModel } from './loadModel.ts';

export function refuseRandomSpec({ syntax, cfg }: LoadedModel): void {
  const behaviour = formatCfg({ ...cfg, invariants: [], properties: [] });
  if (!syntax.cfgUses(behaviour, randomOperator)) return;
  throw new UsageError(
    'trace',
    `${syntax.root} draws random values, so it cannot tell whether a trace is wrong`,
    String.raw`Allow every value instead, as in x' \in S for x' = RandomElement(S).`,
  );
}
