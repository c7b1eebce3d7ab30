/** `triad top` shows live capacity consumption by table and partition. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { consumptionPage } from '../services/admission/consumption.ts';
import type { ConsumersPage } from '../services/control/consumers.ts';
import { topText } from '../services/control/topText.ts';
import { asked, until } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

const everyMs = 1_000;
const usualRows = 24;
/** Moves the cursor to the top left corner, and clears the screen. */
const clear = '\u001b[H\u001b[J';

async function top(flags: RegionFlags): Promise<void> {
  const { address, keys } = await whereOf(flags);
  const { stdout } = process;
  const page = async (): Promise<ConsumersPage> =>
    (await controlPage(address, consumptionPage, keys)) as ConsumersPage;
  if (flags.json || !stdout.isTTY) {
    const now = await page();
    stdout.write(flags.json ? `${JSON.stringify(now)}\n` : topText(now));
    return;
  }
  let isOver = false;
  const ended = asked().then(() => (isOver = true));
  while (!isOver) {
    const rows = topText(await page()).split('\n');
    stdout.write(`${clear}${rows.slice(0, (stdout.rows ?? usualRows) - 1).join('\n')}\n`);
    let timer: NodeJS.Timeout | undefined;
    const later = new Promise<void>((done) => (timer = setTimeout(done, everyMs)));
    await Promise.race([later, ended]);
    clearTimeout(timer);
  }
}

export const topCommand = buildCommand<RegionFlags, [], CommandContext>({
  docs: {
    brief: 'Show live capacity consumption, busiest tables first',
    fullDescription:
      'Shows capacity units and throttled requests per second, by table and partition. ' +
      'Refreshes until Ctrl-C, or prints once if the output is not a terminal.\n\n' +
      'Example: triad top --data ./region',
  },
  parameters: { flags: regionFlags },
  func: (flags: RegionFlags) => until('top', () => top(flags)),
});
