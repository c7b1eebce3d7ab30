/**
 * Checks the alert rules and the dashboard against the program. They must name metrics that exist,
 * promtool must accept the metrics pages, and each rule must fire only for its own fault.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { connect } from '../../../src/services/requests/client.ts';
import { startedEndpoint } from '../api/startedEndpoint.ts';
import { alertCases, healthyRegion } from './alertCases.ts';
import type { AlertCase, Series } from './alertCases.ts';
import { main } from './endpointProcess.ts';

const operatingDirectory = join(import.meta.dirname, '../../../docs/triad/operating');
const rulesFile = join(operatingDirectory, 'alerts.yml');
const rules = readFileSync(rulesFile, 'utf8')
  .split(/^ {6}- alert: /m)
  .slice(1);
const { panels } = JSON.parse(readFileSync(join(operatingDirectory, 'dashboard.json'), 'utf8')) as {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
};
const dashboardQueries = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
const hasPromtool = spawnSync('promtool', ['--version']).status === 0;

const data = mkdtempSync(join(tmpdir(), 'triad-alerts-'));
/** The metrics pages of the control plane, a metadata instance, the nodes and an endpoint. */
let pages: readonly string[];
let statusOutput: string;

beforeAll(async () => {
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  const layout = { folder: data, groups: 1, inMemory: false, hasMetadata: true, controlPort };
  const logger = pino({ level: 'silent' });
  const { region, close } = await startInProcessRegion({ ...layout, logger });
  const client = connect(region.nodes, 1, { timeoutMs: 30_000 });
  await client.put('k', 'v');
  client.close();
  const addresses = [
    region.control,
    ...[...region.metadata!, ...region.nodes].map(({ http }) => http),
  ];
  pages = await Promise.all(
    addresses.map(async ({ host, port }) => (await fetch(`http://${host}:${port}/metrics`)).text()),
  );
  statusOutput = (await execa(process.execPath, [main, 'status'], { env: { TRIAD_DATA: data } }))
    .stdout;
  await close();
  const endpoint = await startedEndpoint();
  pages = [...pages, await (await fetch(new URL('/metrics', endpoint.url))).text()];
  await endpoint.close();
});
afterAll(() => rmSync(data, { recursive: true }));

describe('the alert rules and the dashboard', () => {
  it('use only metrics that a running region exports (and `triad status` finds that region by its folder)', () => {
    expect(statusOutput).toMatch(/^region local\n/);
    const exportedMetrics = new Set(pages.join('\n').match(/(?<=^|^# TYPE )triad_\w+/gm));
    const usedMetrics = rules.flatMap(
      (rule) => /expr:[^]*?(?=\n {8}\w)/.exec(rule)?.[0].match(/triad_\w+/g) ?? [],
    );
    expect(usedMetrics.length).toBeGreaterThanOrEqual(rules.length);
    expect(dashboardQueries.every((expr) => expr.includes('triad_'))).toBe(true);
    usedMetrics.push(...dashboardQueries.flatMap((expr) => expr.match(/triad_\w+/g) ?? []));
    expect(usedMetrics.filter((name) => !exportedMetrics.has(name))).toEqual([]);
    expect(pages[0]).toMatch(/^triad_metadata_up\{node="m1"\} 1$/m);
    expect(pages.join('\n')).toMatch(/^triad_requests_total\{op="put",status="ok"\} [1-9]/m);
  });

  it('give every alert a severity, a summary and a next step', () => {
    for (const rule of rules) {
      expect(rule).toMatch(
        /severity: (page|ticket) \}\n {8}annotations:\n {10}summary: .+\n {10}next: .+/,
      );
    }
  });

  it('have a test case for every alert', () => {
    expect(Object.keys(alertCases)).toEqual(rules.map((rule) => rule.split('\n')[0]));
  });
});

/** A promtool check that exactly these alerts are firing at `minute`. */
const expectFiring = (minute: number, ...alerts: readonly string[]): object => ({
  expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
  eval_time: `${minute}m`,
  exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
});

const testGroup = (name: string, overrides: Series, checks: readonly object[]): object => ({
  name,
  interval: '1m',
  input_series: Object.entries({ ...healthyRegion, ...overrides }).map(([series, values]) => {
    return { series, values };
  }),
  promql_expr_test: checks,
});

function testGroupsOf([alert, { minutes, faulty, harmless }]: [
  string,
  AlertCase,
]): readonly object[] {
  const earlierChecks = minutes > 0 ? [expectFiring(minutes - 1)] : [];
  return [
    testGroup(`${alert} fires`, faulty, [...earlierChecks, expectFiring(minutes, alert)]),
    testGroup(`${alert} does not fire`, harmless, [expectFiring(Math.max(minutes, 1))]),
  ];
}

/** Writes a YAML file. JSON is valid YAML. */
function writeYaml(name: string, content: object): string {
  writeFileSync(join(data, name), JSON.stringify(content));
  return join(data, name);
}

const promtool = (args: readonly string[], input = '') =>
  execa('promtool', args, { input, reject: false, all: true });

describe.skipIf(!hasPromtool)(
  'promtool (skipped if not installed; Debian package: prometheus)',
  () => {
    it("accepts the rules and the dashboard's queries", async () => {
      const recordingRules = dashboardQueries.map((expr, i) => ({ record: `panel_${i}`, expr }));
      const dashboard = writeYaml('drawn.yml', {
        groups: [{ name: 'drawn', rules: recordingRules }],
      });
      const { exitCode, all } = await promtool(['check', 'rules', rulesFile, dashboard]);
      expect(exitCode, all).toBe(0);
    });

    it('accepts the metrics page of each kind of process', async () => {
      const results = await Promise.all(
        pages.slice(0, 3).map((page) => promtool(['check', 'metrics'], page)),
      );
      // prom-client gives three gauges this suffix, and Node dashboards rely on those names.
      const knownComplaint =
        /^nodejs_active_\w+_total non-counter metrics should not have "_total" suffix$/;
      const complaints = results
        .flatMap(({ all }) => all.split('\n'))
        .filter((line) => line !== '');
      expect(complaints.filter((line) => !knownComplaint.test(line))).toEqual([]);
    });

    it('fires each rule only for its own fault, and not early', async () => {
      const tests = Object.entries(alertCases).flatMap(testGroupsOf);
      const file = writeYaml('cases.yml', {
        rule_files: [rulesFile],
        evaluation_interval: '1m',
        tests,
      });
      const { exitCode, all } = await promtool(['test', 'rules', file]);
      expect(exitCode, all).toBe(0);
    });
  },
);
