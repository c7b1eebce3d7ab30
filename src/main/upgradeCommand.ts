/**
 * `triad upgrade --check` reports whether a rolling upgrade or rollback is safe, and what to
 * restart next.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { parseEndpointAddress } from '../services/deployment/endpointAddress.ts';
import { survey } from '../services/deployment/survey.ts';
import type { EndpointAddress } from '../services/deployment/endpointAddress.ts';
import { upgradePlan } from '../services/deployment/upgradePlan.ts';
import { upgradeExitCodes, upgradeText } from '../services/deployment/upgradeText.ts';
import { regionFile } from '../services/local/devLayout.ts';
import { program } from '../services/region/formats.ts';
import { BadConfig, regionSchema } from '../services/region/regionConfig.ts';
import { checkPlainText } from '../services/region/regionKeys.ts';
import { parseText, runReportingErrors } from './command.ts';
import { fetchFromControl, regionFlags, locateRegion } from './locateRegion.ts';
import type { RegionFlags } from './locateRegion.ts';

interface UpgradeFlags extends RegionFlags {
  readonly check: boolean;
  /** The process that the operator wants to stop next. */
  readonly next?: string;
  readonly endpoint?: readonly EndpointAddress[];
}

async function checkUpgrade(flags: UpgradeFlags): Promise<void> {
  const { next, json, endpoint: endpoints = [] } = flags;
  if (!flags.check)
    throw new BadConfig(
      '--check is required. This command restarts nothing; it reports what to restart next.',
    );
  const { address, keys, folder, region: localConfig } = await locateRegion(flags);
  const region =
    localConfig ?? regionSchema.parse(await fetchFromControl(address, '/region', keys));
  // Otherwise the operator would stop a process that this version then refuses to start.
  if (keys === undefined && region.keys === undefined)
    checkPlainText({ region, config: regionFile(folder ?? '.') });
  const surveyResult = await survey({ region, keys, folder, endpoints });
  const names = surveyResult.processes.map(({ name }) => name);
  if (next !== undefined && !names.includes(next))
    throw new BadConfig(`${next} is not one of the region's processes: ${names.join(', ')}`);
  const plan = upgradePlan(surveyResult, program, next);
  process.stdout.write(json ? `${JSON.stringify(plan)}\n` : upgradeText(plan));
  process.exitCode = upgradeExitCodes[plan.verdict];
}

export const upgradeCommand = buildCommand<UpgradeFlags, [], CommandContext>({
  docs: {
    brief: 'Plan a safe rolling upgrade or rollback',
    fullDescription:
      'Run this with the version that you want to deploy. It shows the version and data ' +
      'formats of each process, whether you can roll back, and the restart order. ' +
      'For a stopped node it reads the data folder. It changes nothing. Exit codes: 0 proceed ' +
      'or finished, 1 a process is too old or a format too new, 3 wait and check again.',
  },
  parameters: {
    flags: {
      check: {
        kind: 'boolean',
        brief: 'Print the upgrade plan without changing anything (required)',
        default: false,
      },
      ...regionFlags,
      next: {
        kind: 'parsed',
        placeholder: 'PROCESS',
        parse: parseText,
        brief:
          'Check whether this process (such as n2) can be stopped safely now, whatever its version',
        optional: true,
      },
      endpoint: {
        kind: 'parsed',
        placeholder: 'URL',
        parse: parseEndpointAddress,
        brief: 'DynamoDB endpoint to include in the plan, as a URL or HOST:PORT (HTTP)',
        variadic: true,
        optional: true,
      },
    },
  },
  func: (flags: UpgradeFlags) => runReportingErrors('upgrade', () => checkUpgrade(flags)),
});
