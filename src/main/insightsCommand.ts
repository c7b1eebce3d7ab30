/** `triad insights` shows the most accessed and the most throttled keys. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import type { Ranking, Rule } from '../api/insights/contributors.ts';
import { regionSchema } from '../services/region/regionConfig.ts';
import { connect } from '../services/requests/client.ts';
import { ItemClient } from '../services/requests/itemClient.ts';
import { wallMs } from '../world/clock.ts';
import { securedWire } from '../world/wire.ts';
import { text, until } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

const titles: Readonly<Record<Rule, string>> = {
  PKC: 'most accessed partition keys, in units',
  SKC: 'most accessed items, in units',
  PKT: 'most throttled partition keys, in requests',
  SKT: 'most throttled items, in requests',
};
const rowsMax = 10;
const countWidth = 10;

/**
 * Replaces control characters, because keys come from clients and a terminal would interpret them.
 */
const harmless = (key: string): string => key.replace(/[\p{Cc}\p{Cf}]/gu, '\ufffd');

function rankingText({ table, index, rule, top }: Ranking): string {
  const rows = top
    .slice(0, rowsMax)
    .map(([key, count]) => `${String(count).padStart(countWidth)}  ${harmless(key)}\n`);
  return `${table}${index === undefined ? '' : `/${index}`}: ${titles[rule]}\n${rows.join('')}`;
}

const nothingText = (table = 'TABLE'): string =>
  'Nothing was counted in the last minute. To enable Contributor Insights for a table:\n' +
  `  aws dynamodb update-contributor-insights --table-name ${table} --contributor-insights-action ENABLE\n`;

async function rankingsOf(flags: RegionFlags): Promise<readonly Ranking[]> {
  const { address, keys, region: known } = await whereOf(flags);
  const region = known ?? regionSchema.parse(await controlPage(address, '/region', keys));
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { region: region.region, wire: securedWire(keys) });
  try {
    // Imported lazily, so that other commands do not load the code that handles items.
    const { readRankings } = await import('../api/insights/reports.ts');
    return await readRankings(new ItemClient(client, groups), wallMs());
  } finally {
    client.close();
  }
}

async function insights(flags: RegionFlags, table: string | undefined): Promise<void> {
  const rankings = (await rankingsOf(flags)).filter((each) => each.table === (table ?? each.table));
  const shown = rankings.length === 0 ? nothingText(table) : rankings.map(rankingText).join('\n');
  process.stdout.write(flags.json ? `${JSON.stringify({ rankings })}\n` : shown);
}

export const insightsCommand = buildCommand<RegionFlags, [string?], CommandContext>({
  docs: {
    brief: 'Show the most accessed and most throttled keys (Contributor Insights)',
    fullDescription:
      'Shows counts from all endpoints for the current and previous minute, for tables and ' +
      'indexes that have Contributor Insights enabled. One write unit counts as three read ' +
      'units.\n\n' +
      'Example: triad insights music --data ./region',
  },
  parameters: {
    flags: regionFlags,
    positional: {
      kind: 'tuple',
      parameters: [
        {
          brief: 'Table to show (default: all tables)',
          parse: text,
          placeholder: 'TABLE',
          optional: true,
        },
      ],
    },
  },
  func: (flags: RegionFlags, table?: string) => until('insights', () => insights(flags, table)),
});
