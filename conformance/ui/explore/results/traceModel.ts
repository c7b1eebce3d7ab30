import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { ModelFlags } from '../../../project/config/flagModel/modelFlags.ts';
import { modelFlagsSchema } from '../../../results/schemas/flagModel.ts';
import type { NamedTrace } from '../../../tla/graph/traces/traceFile.ts';

export interface TraceModel {
  readonly cfg?: string | undefined;
  readonly flags?: ModelFlags | undefined;
}

/** The model that `check --save` has noted in a trace. Its cfg counts only if it is still there. */
export function traceModel({ facts }: NamedTrace, file: string, cwd: string): TraceModel {
  const { cfg: name, modelFlags } = facts;
  const cfg = name && existsSync(resolve(cwd, name)) ? resolve(cwd, name) : undefined;
  if (modelFlags === undefined) return { cfg };
  try {
    return { cfg, flags: modelFlagsSchema.parse(JSON.parse(modelFlags)) };
  } catch (cause) {
    throw new UsageError(
      'bad-result',
      `${file} has invalid modelFlags`,
      'Save it again, or remove that field.',
      cause,
    );
  }
}
