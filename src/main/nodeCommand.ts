/** `triad node` runs one storage node of a region. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { dirname } from 'node:path';
import { startNode } from '../services/node/nodeProcess.ts';
import { readRegion } from '../services/region/regionConfig.ts';
import { loadProcessKeys } from '../services/region/regionKeys.ts';
import { waitForShutdown, specCheckFlagHelp, parseText, runReportingErrors } from './command.ts';
import { tuneHeapGrowth } from './heapGrowth.ts';
import { createLogger } from './logger.ts';
import { createNodeTrace } from './nodeTrace.ts';

interface NodeFlags {
  readonly config: string;
  readonly node: string;
  /** This is the first start of a new region, so an empty folder does not mean a lost disk. */
  readonly fresh: boolean;
  /** The file to append the node's protocol steps to. */
  readonly record?: string;
  /**
   * `--held` turns on runtime spec checking: the node checks a sample of its protocol steps against
   * the TLA+ specs ("is held to" them) and logs violations.
   */
  readonly held: boolean;
}

async function runNode({
  config,
  node: id,
  fresh,
  record,
  held: shouldCheckSpec,
}: NodeFlags): Promise<void> {
  tuneHeapGrowth();
  const shutdown = waitForShutdown();
  const region = await readRegion(config);
  const folder = dirname(config);
  const log = createLogger(id);
  const keys = loadProcessKeys({
    region,
    config,
    role: 'node',
    name: id,
    isNew: fresh && !region.inMemory,
    warn: (message) => log.warn(message),
  });
  const tracing = await createNodeTrace({
    node: id,
    log,
    shouldCheckSpec,
    ...(record !== undefined && { record }),
  });
  const runningNode = await startNode({
    region,
    node: id,
    folder,
    fresh,
    logger: log,
    keys,
    ...(tracing.trace && { trace: tracing.trace }),
  });
  const failure = await Promise.race([shutdown, runningNode.failed]);
  await runningNode.close();
  await tracing.close();
  if (failure !== undefined) throw failure;
}

const config = {
  kind: 'parsed',
  placeholder: 'FILE',
  parse: parseText,
  brief: "Path to the region's config file (region.json)",
} as const;

export const nodeCommand = buildCommand<NodeFlags, [], CommandContext>({
  docs: {
    brief: 'Run one storage node of a region',
    fullDescription:
      'Runs until SIGTERM or Ctrl-C. Data is stored next to the config file, in a folder named ' +
      'after the node. Pass --fresh on the first start of a new region only. Without it, a ' +
      'node with an empty folder assumes that it lost its disk, and waits for its replicas to ' +
      'be rebuilt from other nodes.',
  },
  parameters: {
    flags: {
      config,
      node: {
        kind: 'parsed',
        placeholder: 'ID',
        parse: parseText,
        brief: 'ID of the node to run, as listed in the config',
      },
      fresh: {
        kind: 'boolean',
        brief:
          'Bootstrap a new region. First start only: using it after ' +
          'disk loss can lose acknowledged writes',
        default: false,
      },
      record: {
        kind: 'parsed',
        placeholder: 'FILE',
        parse: parseText,
        brief: "Append the node's protocol steps to this .ndjson file, for triad validate",
        optional: true,
      },
      held: { kind: 'boolean', brief: specCheckFlagHelp, default: false },
    },
  },
  func: (flags: NodeFlags) => runReportingErrors('node', () => runNode(flags)),
});
