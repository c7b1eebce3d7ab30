/** `triad control`: the control plane of a region. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { startControl } from '../services/control/control.ts';
import { readRegion } from '../services/region/regionConfig.ts';
import { keysFor } from '../services/region/regionKeys.ts';
import { asked, text, until } from './command.ts';
import { logger } from './logger.ts';

interface ControlFlags {
  readonly config: string;
  readonly credentials?: string;
}

async function control({ config, credentials }: ControlFlags): Promise<void> {
  const ended = asked();
  const region = await readRegion(config);
  const log = logger('control');
  const warn = (message: string): void => log.warn(message);
  const keys = keysFor({ region, config, role: 'control', name: 'control', warn });
  const started = await startControl(region, log, keys, credentials);
  await ended;
  await started.close();
}

export const controlCommand = buildCommand<ControlFlags, [], CommandContext>({
  docs: {
    brief: "Run a region's control plane",
    fullDescription:
      'Monitors the nodes, replaces failed replicas, and places, splits and scrubs partitions. ' +
      'Serves the operator dashboard at /, and /status, /region, /metrics and /health.\n\n' +
      'Example: triad control --config region/region.json',
  },
  parameters: {
    flags: {
      config: {
        kind: 'parsed',
        parse: text,
        brief: "Path to the region's config file (region.json)",
      },
      credentials: {
        kind: 'parsed',
        parse: text,
        brief:
          'AWS credentials file with the access keys that endpoints started with --authority accept',
        optional: true,
      },
    },
  },
  func: (flags: ControlFlags) => until('control', () => control(flags)),
});
