/**
 * Runs the last release and the current build in one region, under the self-checking table traffic of a
 * game day (triad's outage drill).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { survey } from '../../src/services/deployment/survey.ts';
import { createEndpointClient } from '../../src/services/gameday/endpointCalls.ts';
import type { Call } from '../../src/services/gameday/endpointCalls.ts';
import { Findings } from '../../src/services/gameday/findings.ts';
import { Machines } from '../../src/services/gameday/machines.ts';
import { Tally } from '../../src/services/gameday/tally.ts';
import { Traffic } from '../../src/services/gameday/traffic.ts';
import { verify } from '../../src/services/gameday/verification.ts';
import { Waiter } from '../../src/services/gameday/waiter.ts';
import { realClock } from '../../src/platform/clock.ts';
import { ids } from '../triad/services/region/threeNodes.ts';
import { currentBuild, hasLastRelease, lastRelease, programOf } from './programs.ts';
import { allAssignments, allSteps, rollingRestart } from './rolling.ts';
import type { RollingRestartOptions } from './rolling.ts';
import { isLong } from '../tier.ts';

const timeout = 3_600_000;

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'triad-mixed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

interface RegionUnderLoad {
  readonly machines: Machines;
  readonly tally: Tally;
  readonly restart: RollingRestartOptions['restart'];
  readonly waitUntilServed: RollingRestartOptions['waitUntilServed'];
  /** Resolves once the client of every interrupted transaction has learned its outcome. */
  readonly waitForOpenTransactions: () => Promise<void>;
}

/**
 * Wraps `call` so that `openTokens` holds the idempotency tokens of transactions with an unknown outcome.
 */
const trackOpenTransactions =
  (call: Call, openTokens: Set<string>): Call =>
  async (operation, input) => {
    const answer = await call(operation, input);
    const { ClientRequestToken: token } = input as { readonly ClientRequestToken?: string };
    if (token === undefined) return answer;
    if (answer.outcome === 'unknown') openTokens.add(token);
    else openTokens.delete(token);
    return answer;
  };

/**
 * Runs `work` under game day traffic, then verifies the region as a game day does. `startsInEarlierVersion`
 * selects the roles that start in the earlier version.
 */
async function withTableTraffic(
  startsInEarlierVersion: (role: string) => boolean,
  work: (regionUnderLoad: RegionUnderLoad) => Promise<void>,
): Promise<void> {
  const { tableRules } = await import('../../src/api/verifyStoredTables.ts');
  const earlier = [process.execPath, programOf(lastRelease)] as const;
  const later = [process.execPath, programOf(currentBuild)] as const;
  const runsLaterVersion = new Map<string, boolean>();
  const [folder, findings, controller] = [temporaryFolder(), new Findings(), new AbortController()];
  const { signal } = controller;
  const hosts = ids.map((id, i) => ({ id, zone: `z${i + 1}`, role: 'storage' as const }));
  const program = (role: string) =>
    (runsLaterVersion.get(role) ?? !startsInEarlierVersion(role)) ? later : earlier;
  const machines = await Machines.start({ folder, hosts, program, findings, signal });
  const { region } = machines;
  const endpoint = createEndpointClient(machines.endpoint);
  try {
    const waiter = new Waiter(realClock, signal, 300_000);
    const openTokens = new Set<string>();
    const call = trackOpenTransactions(endpoint.call, openTokens);
    const traffic = new Traffic({ call, seed: 1, clients: 3, waiter, findings });
    await traffic.prepare();
    const tally = new Tally(realClock);
    traffic.start(tally);
    await work({
      machines,
      tally,
      async restart(role, useLaterVersion) {
        await machines.stop([role], waiter);
        runsLaterVersion.set(role, useLaterVersion);
        machines.powerOn([role]);
      },
      waitUntilServed() {
        const writesBefore = tally.writes;
        return waiter.until(() => (tally.writes > writesBefore ? undefined : 'nothing is written'));
      },
      waitForOpenTransactions: () =>
        waiter.until(() => (openTokens.size === 0 ? undefined : 'a transaction is open')),
    });
    await traffic.stop();
    const verifyOptions = {
      folder,
      region,
      machines,
      traffic,
      rules: tableRules,
      waiter,
      findings,
      signal,
    };
    const { items } = await verify({ ...verifyOptions, keys: undefined });
    console.info(tally.requests, `${tally.writes} writes acknowledged, ${items} items verified`);
    expect(findings.results.flatMap(({ examples }) => examples)).toEqual([]);
  } finally {
    controller.abort();
    await endpoint.close();
    await machines.close();
  }
}

it.runIf(hasLastRelease)(
  'serves tables without errors or lost writes while nodes are upgraded and rolled back',
  { timeout },
  () =>
    withTableTraffic(
      (role) => ids.some((id) => id === role),
      async ({ machines: { region }, tally, restart, waitUntilServed }) => {
        await rollingRestart({
          region,
          steps: isLong ? allSteps : allAssignments,
          restart,
          waitUntilServed,
        });
        expect(tally.errors).toEqual({});
      },
    ),
);

it.runIf(hasLastRelease)(
  'upgrades a whole region in the documented order, and rolls it back',
  { timeout },
  () =>
    withTableTraffic(
      () => true,
      async ({ machines, tally, restart, waitUntilServed, waitForOpenTransactions }) => {
        const { region, endpoint } = machines;
        const upgradeOrder = [
          ...ids,
          ...(region.metadata ?? []).map(({ id }) => id),
          'endpoint',
          'control',
        ];
        const areAllReady = async (): Promise<boolean> => {
          const surveyOptions = {
            region,
            keys: undefined,
            folder: undefined,
            endpoints: [endpoint],
          };
          return (await survey(surveyOptions)).processes.every(({ state }) => state === 'ready');
        };
        for (const useLaterVersion of [true, false]) {
          for (const role of useLaterVersion ? upgradeOrder : upgradeOrder.toReversed()) {
            await restart(role, useLaterVersion);
            await expect.poll(areAllReady, { timeout: 120_000, interval: 250 }).toBe(true);
            await waitUntilServed();
            // There is only one endpoint, so transactions that its restart interrupts stay in
            // progress until the sweeper finishes them.
            if (role === 'endpoint') await waitForOpenTransactions();
            const { errors } = tally.takeInterval();
            const step = `${useLaterVersion ? 'upgrading' : 'rolling back'} ${role}; errors so far: ${JSON.stringify(tally.errors)}`;
            if (role !== 'endpoint') expect(errors, step).toBe(0);
          }
        }
      },
    ),
);
