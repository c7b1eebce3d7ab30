/** Fuzzes open nodes with the rules that they or the user name. It runs in the nodes' thread. */
import { resolve } from 'node:path';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { fuzz, type FuzzOptions } from './fuzz.ts';
import type { Nodes } from './protocol.ts';
import type { Rules } from './rules.ts';
import {
  firstModelFlag,
  type FlagModelRequest,
} from '../../project/config/flagModel/modelFlags.ts';

export interface FuzzRequest extends Omit<FuzzOptions, 'loadRules'> {
  readonly from: string;
  /** The base of a path in the cluster's own `rules`. Default: `from`. */
  readonly clusterFolder?: string;
  readonly rules?: string | undefined;
  readonly config?: string | undefined;
  readonly modelFlags?: FlagModelRequest | undefined;
  readonly jar?: string | undefined;
}

/** Closes the nodes, however the search ends. */
export async function fuzzNodes(nodes: Nodes, search: FuzzRequest): Promise<FuzzReport> {
  try {
    return await fuzz(nodes, { ...search, loadRules: rulesLoader(nodes, search) });
  } finally {
    await nodes.close();
  }
}

function rulesLoader({ description }: Nodes, search: FuzzRequest): FuzzOptions['loadRules'] {
  const { from, clusterFolder = from, rules, signal, jar, modelFlags, reach = [] } = search;
  const name = rules ?? description.rules ?? undefined;
  if (name === undefined) {
    const modelOption = search.config === undefined ? firstModelFlag(modelFlags) : '--config';
    const option = reach.length > 0 ? '--reach' : modelOption;
    if (option === undefined) return undefined;
    throw new UsageError('no-rules', `${option} needs rules, but there are none`, 'Add --rules.');
  }
  const isPath = /[./\\]/.test(name);
  const spec = isPath ? resolve(rules === undefined ? clusterFolder : from, name) : name;
  const config = search.config && resolve(from, search.config);
  return async (fields): Promise<Rules> => {
    const { loadRules } = await import('./judge/loadRules.ts');
    const { nodes, changes } = description;
    const hasChanges = changes.length > 0;
    return loadRules({ spec, config, modelFlags, nodes, fields, hasChanges, reach, signal, jar });
  };
}
