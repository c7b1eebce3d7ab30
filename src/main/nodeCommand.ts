/** `triad node`: one storage node of a region. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { dirname } from 'node:path';
import { startNode } from '../services/node/nodeProcess.ts';
import { readRegion } from '../services/region/regionConfig.ts';
import { keysFor } from '../services/region/regionKeys.ts';
import { asked, text, until } from './command.ts';
import { letHeapGrow } from './heapGrowth.ts';
import { logger } from './logger.ts';
import { nodeTrace } from './nodeTrace.ts';

const ownerOnly = 0o077;

export const heldBrief =
  'Now and then a step is held to Membership.tla and Replication.tla; needs Java';

interface NodeFlags {
  readonly config: string;
  readonly node: string;
  readonly fresh: boolean;
  readonly record?: string;
  readonly held: boolean;
}

async function node({ config, node: id, fresh, record, held }: NodeFlags): Promise<void> {
  letHeapGrow();
  const ended = asked();
  // The item store makes its files for all to read.
  process.umask(ownerOnly);
  const region = await readRegion(config);
  const folder = dirname(config);
  const log = logger(id);
  const keys = keysFor({
    region,
    config,
    role: 'node',
    name: id,
    isNew: fresh && !region.inMemory,
    warn: (message) => log.warn(message),
  });
  const traced = await nodeTrace({ node: id, log, held, ...(record !== undefined && { record }) });
  const started = await startNode({
    region,
    node: id,
    folder,
    fresh,
    logger: log,
    keys,
    ...(traced.trace && { trace: traced.trace }),
  });
  const failure = await Promise.race([ended, started.failed]);
  await started.close();
  await traced.close();
  if (failure !== undefined) throw failure;
}

const config = { kind: 'parsed', parse: text, brief: "The region's config file" } as const;

export const nodeCommand = buildCommand<NodeFlags, [], CommandContext>({
  docs: {
    brief: 'One storage node of a region',
    fullDescription:
      'Runs one node of a region until SIGTERM; its data lie beside the config file, in a folder ' +
      'of its name. The first start of a new region takes --fresh: without it a node with nothing ' +
      'on its disk has lost it, and waits until replicas are built on it anew.\n\n' +
      'Example: triad node --config region/region.json --node n1',
  },
  parameters: {
    flags: {
      config,
      node: { kind: 'parsed', parse: text, brief: "The node's id" },
      fresh: { kind: 'boolean', brief: 'The region begins, and this node with it', default: false },
      record: {
        kind: 'parsed',
        parse: text,
        brief: 'A file: what the node does is added to it',
        optional: true,
      },
      held: { kind: 'boolean', brief: heldBrief, default: false },
    },
  },
  func: (flags: NodeFlags) => until('node', () => node(flags)),
});
