/** `triad status` shows the state of a region's nodes, groups and busiest tables. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { consumptionPage } from '../services/admission/consumption.ts';
import type { ConsumersPage } from '../services/control/consumers.ts';
import { statusText } from '../services/control/regionStatus.ts';
import type { RegionStatus } from '../services/control/regionStatus.ts';
import { busiestText } from '../services/control/topText.ts';
import { until } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

async function status(flags: RegionFlags): Promise<void> {
  const { address, keys } = await whereOf(flags);
  const [page, consumption] = (await Promise.all([
    controlPage(address, '/status', keys),
    // Consumption is optional. It needs the table names, which are stored in a group, and the rest
    // of the status matters most when that group has no leader.
    controlPage(address, consumptionPage, keys).catch(() => undefined),
  ])) as [RegionStatus, ConsumersPage | undefined];
  const text = (): string => statusText(page) + (consumption ? busiestText(consumption) : '');
  process.stdout.write(flags.json ? `${JSON.stringify({ ...page, consumption })}\n` : text());
}

export const statusCommand = buildCommand<RegionFlags, [], CommandContext>({
  docs: {
    brief: "Show a region's nodes, leaders, replication lag and busiest tables",
    fullDescription:
      'Queries the control plane, found through --data or --control.\n\n' +
      'Example: triad status --data ./region',
  },
  parameters: { flags: regionFlags },
  func: (flags: RegionFlags) => until('status', () => status(flags)),
});
