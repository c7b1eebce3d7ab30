/** `triad status` shows the state of a region's nodes, groups and busiest tables. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { consumptionPage } from '../services/admission/consumption.ts';
import type { ConsumptionReport } from '../services/control/consumers.ts';
import { statusText } from '../services/control/status/regionStatus.ts';
import type { RegionStatus } from '../services/control/status/regionStatus.ts';
import { busiestText } from '../services/control/status/topText.ts';
import { runReportingErrors } from './command.ts';
import { fetchFromControl, regionFlags, locateRegion } from './locateRegion.ts';
import type { RegionFlags } from './locateRegion.ts';

async function showStatus(flags: RegionFlags): Promise<void> {
  const { address, keys } = await locateRegion(flags);
  const [status, consumption] = (await Promise.all([
    fetchFromControl(address, '/status', keys),
    // Tolerate a failure here. The consumption report needs the table names, which are stored in a
    // replication group, and the status must still be shown when that group has no leader.
    fetchFromControl(address, consumptionPage, keys).catch(() => undefined),
  ])) as [RegionStatus, ConsumptionReport | undefined];
  const formatText = (): string =>
    statusText(status) + (consumption ? busiestText(consumption) : '');
  process.stdout.write(
    flags.json ? `${JSON.stringify({ ...status, consumption })}\n` : formatText(),
  );
}

export const statusCommand = buildCommand<RegionFlags, [], CommandContext>({
  docs: {
    brief: "Show a region's nodes, leaders, lag and busiest tables",
    fullDescription: 'Queries the control plane, found through --data or --control.',
  },
  parameters: { flags: regionFlags },
  func: (flags: RegionFlags) => runReportingErrors('status', () => showStatus(flags)),
});
