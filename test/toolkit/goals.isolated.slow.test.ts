/**
 * Goals (`--reach`) in the reports of `check` and of each mode of `replay`. The transcripts in
 * `check/goals` have the text, and parity.slow.test.ts has the other entry points.
 */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { CheckReport } from '../../conformance/results/schemas/checkReport.ts';
import type { ReplayReport } from '../../conformance/results/schemas/replayReport.ts';
import { runInProcess } from './runInProcess.ts';
import { hasJava, testJar } from './tlcPresent.ts';
import { createEmptyCache, type CliResult } from './toyProject.ts';

const spec = String.raw`---- MODULE Lift ----
EXTENDS Naturals
VARIABLE floor
Init == floor = 0
Up == floor < 3 /\ floor' = floor + 1
Down == floor > 0 /\ floor' = floor - 1
Next == Up \/ Down
AtGround == floor = 0
AtTop == floor = 3
LeavesTop == floor = 3 /\ floor' < 3
Jumps == floor' = floor + 2
BelowTop == floor < 3
====
`;

const tripsSpec = String.raw`---- MODULE Trips ----
EXTENDS Naturals
VARIABLES floor, trips
Init == floor = 0 /\ trips = 0
Up == floor < 3 /\ floor' = floor + 1 /\ UNCHANGED trips
Down == floor > 0 /\ floor' = floor - 1 /\ trips' = 1
Next == Up \/ Down
AtTop == floor = 3
Returned == trips = 1
====
`;

const code = `export const steps = {
  Up: (floor) => (floor < 3 ? floor + 1 : undefined),
  Down: (floor) => (floor > 0 ? floor - 1 : undefined),
};
export const inPlace = Object.fromEntries(Object.entries(steps).map(([name, step]) => [name, (state) => {
  const floor = step(state.floor);
  state.floor = floor ?? state.floor;
  return floor !== undefined;
}]));`;

const binding = (fields: string): string => `import { steps, inPlace } from './code.mjs';
export const lift = { name: 'lift', spec: 'Lift.tla', model: 'Lift.cfg', ${fields} };`;
const pure = 'init: () => 0, view: (floor) => ({ floor })';
const running = 'start: () => ({ floor: 0 }), observe: (state) => state, actions: inPlace';

function traceOf(floors: readonly number[]): string {
  const states = floors.map((floor, i) => ({
    floor,
    'mbt::actionTaken': i === 0 ? 'Init' : floor > floors[i - 1]! ? 'Up' : 'Down',
  }));
  return JSON.stringify({ vars: ['floor'], states });
}

const files = {
  'package.json': '{"type":"module"}',
  'package-lock.json': '{}',
  'Lift.tla': spec,
  'Lift.cfg': 'INIT Init\nNEXT Next\n',
  'Low.cfg': 'INIT Init\nNEXT Next\nCONSTRAINT BelowTop\n',
  'code.mjs': code,
  'bisim.config.ts':
    "export default { parallel: 1, specDirectories: [{ specs: '.', binding: 'pure.ts' }] };",
  'models.json': JSON.stringify({ models: [{ model: 'Lift', cfg: 'Lift.cfg', mode: 'check' }] }),
  'pure.ts': binding(`${pure}, actions: steps`),
  'upOnly.ts': binding(`${pure}, actions: { Up: steps.Up }, ignored: ['Down']`),
  'broken.ts': binding(`${pure}, actions: { ...steps, Up: (floor) => floor + 1 }`),
  'running.ts': binding(running),
  'Trips.tla': tripsSpec,
  'hidden.ts': binding(`${running}, hidden: ['trips']`).replaceAll('Lift.', 'Trips.'),
  'Trips.cfg': 'INIT Init\nNEXT Next\n',
  'long.itf.json': traceOf([0, 1, 2, 3, 2]),
  'short.itf.json': traceOf([0, 1]),
};

describe.skipIf(!hasJava)('goals', () => {
  const project = { root: '', temporary: '', cache: '' };
  let folder = '';

  beforeAll(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-goals-')));
    for (const name of ['root', 'temporary', 'cache'] as const)
      mkdirSync((project[name] = join(folder, name)));
    createEmptyCache(project.cache);
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project.root, name), text);
  });

  afterAll(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  });

  const run = (args: string, goals: readonly string[], ...rest: string[]): Promise<CliResult> =>
    runInProcess(project, [
      ...args.split(' '),
      ...goals.flatMap((goal) => ['--reach', goal]),
      ...rest,
    ]);

  async function replay(args: string, goals: readonly string[], ...rest: string[]) {
    const { exitCode, stdout, stderr } = await run(`replay ${args} --json`, goals, ...rest);
    const report = JSON.parse(stdout) as ReplayReport;
    const missed = report.goals?.filter(({ reached }) => !reached).map(({ name }) => name);
    return { exitCode, missed, report, output: stdout + stderr };
  }

  it('check does not count a state outside the constraints', { tags: 'full' }, async () => {
    const { stdout } = await run('check Lift.tla --config Low.cfg --json', ['AtTop']);
    expect(JSON.parse(stdout) as CheckReport).toMatchObject({
      verdict: 'unknown',
      goals: [{ name: 'AtTop', reached: false }],
    });
  });

  const reachable = ['AtGround', 'AtTop', 'LeavesTop'];

  it.each([
    'pure.ts --mode edges',
    'pure.ts --mode tours',
    'pure.ts --mode walk --steps 200',
    'pure.ts --mode guided --steps 200',
    'pure.ts --mode simulate --num 10 --depth 30',
    'pure.ts --trace long.itf.json',
    'running.ts --mode tours',
    'running.ts --mode overlap --steps 500',
    'running.ts --mode guided --steps 200',
    'running.ts --trace long.itf.json',
  ])('replay %s misses only the goal that no step satisfies', { tags: 'full' }, async (args) => {
    const { exitCode, missed, output } = await replay(args, [...reachable, 'Jumps']);
    expect({ exitCode, missed }, output).toEqual({ exitCode: 4, missed: ['Jumps'] });
  });

  it.each([
    'upOnly.ts --mode edges',
    'upOnly.ts --mode guided --steps 50',
    'upOnly.ts --trace long.itf.json',
  ])('replay %s does not count a step that only the model took', async (args) => {
    const { exitCode, missed, output } = await replay(args, reachable);
    expect({ exitCode, missed }, output).toEqual({ exitCode: 4, missed: ['LeavesTop'] });
  });

  it(
    'a goal counts if any thread reaches it, but a separate shard cannot know that',
    { tags: 'full' },
    async () => {
      const args = 'pure.ts --trace short.itf.json --trace long.itf.json';
      expect(await replay(`${args} --workers 2`, ['AtTop'])).toMatchObject({
        exitCode: 0,
        missed: [],
      });
      const { exitCode, report } = await replay(`${args} --shard 1/2`, ['AtTop']);
      expect(report.reason).toMatch(/this shard did not reach the goal AtTop\nnext: Another shard/);
      expect(exitCode).toBe(4);
    },
  );

  it('replay has a gap for a goal that reads a hidden variable', { tags: 'full' }, async () => {
    const { missed, report, output } = await replay('hidden.ts --mode tours', [
      'AtTop',
      'Returned',
    ]);
    expect(missed, output).toEqual([]);
    const gaps = report.gaps?.filter(
      ({ id, name }) => id === 'property-unchecked-for-code' && name === 'Returned',
    );
    expect(gaps?.map(({ text }) => text)).toEqual([
      'the goal Returned reads a hidden variable, which was not compared with the code',
    ]);
  });

  it(
    'a failure outranks a missed goal, and its command repeats the goals',
    { tags: 'full' },
    async () => {
      const { exitCode, report } = await replay('broken.ts', ['Jumps']);
      expect(report.failures[0]!.repeat).toContain('--reach Jumps');
      expect(exitCode).toBe(1);
    },
  );

  it('a replay follows a change of its goals and their definitions', { tags: 'full' }, async () => {
    const args = 'pure.ts --trace long.itf.json';
    expect(await replay(args, ['AtTop'])).toMatchObject({ missed: [] });
    expect(await replay(args, ['Jumps'])).toMatchObject({ missed: ['Jumps'] });
    const path = join(project.root, 'Lift.tla');
    try {
      writeFileSync(path, spec.replace('AtTop == floor = 3', 'AtTop == floor = 4'));
      expect(await replay(args, ['AtTop'])).toMatchObject({ missed: ['AtTop'] });
    } finally {
      writeFileSync(path, spec);
    }
  });
});
