/** `triad top` shows live capacity consumption by table and partition. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { consumptionPage } from '../services/admission/consumption.ts';
import type { ConsumptionReport } from '../services/control/consumers.ts';
import { topText } from '../services/control/status/topText.ts';
import { waitForShutdown, runReportingErrors } from './command.ts';
import { fetchFromControl, regionFlags, locateRegion } from './locateRegion.ts';
import type { RegionFlags } from './locateRegion.ts';

const refreshMs = 1_000;
const defaultRows = 24;
/** Moves the cursor to the top left corner, and clears the screen. */
const clearScreen = '\u001b[H\u001b[J';

async function showTop(flags: RegionFlags): Promise<void> {
  const { address, keys } = await locateRegion(flags);
  const { stdout } = process;
  const fetchConsumption = async (): Promise<ConsumptionReport> =>
    (await fetchFromControl(address, consumptionPage, keys)) as ConsumptionReport;
  if (flags.json || !stdout.isTTY) {
    const consumption = await fetchConsumption();
    stdout.write(flags.json ? `${JSON.stringify(consumption)}\n` : topText(consumption));
    return;
  }
  let isStopping = false;
  const shutdown = waitForShutdown().then(() => (isStopping = true));
  while (!isStopping) {
    const rows = topText(await fetchConsumption()).split('\n');
    stdout.write(`${clearScreen}${rows.slice(0, (stdout.rows ?? defaultRows) - 1).join('\n')}\n`);
    let timer: NodeJS.Timeout | undefined;
    const delay = new Promise<void>((done) => (timer = setTimeout(done, refreshMs)));
    await Promise.race([delay, shutdown]);
    clearTimeout(timer);
  }
}

export const topCommand = buildCommand<RegionFlags, [], CommandContext>({
  docs: {
    brief: 'Show live capacity consumption, busiest tables first',
    fullDescription:
      'Shows capacity units and throttled requests per second, by table and partition. ' +
      'Refreshes until Ctrl-C, or prints once if the output is not a terminal.',
  },
  parameters: { flags: regionFlags },
  func: (flags: RegionFlags) => runReportingErrors('top', () => showTop(flags)),
});
