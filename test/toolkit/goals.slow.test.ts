/** Goals (`--reach`) in `check` and in each mode of `replay`. parity.slow.test.ts has the other entry points. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { CheckReport } from '../../conformance/report/schemas/checkReport.ts';
import type { ReplayReport } from '../../conformance/report/schemas/replayReport.ts';
import { shellWord } from '../../conformance/base/text/shellWord.ts';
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
At(n) == floor = n
Height == floor + 1
Rise == floor' + 1
Arrives == <>AtTop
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

const adapter = `import { createInterface } from 'node:readline';
import { inPlace } from './code.mjs';
const reply = (value) => console.log('@bisim', JSON.stringify(value));
let state;
for await (const line of createInterface({ input: process.stdin })) {
  const { bisim, steps } = JSON.parse(line);
  if (bisim) reply({ version: 1, actions: Object.keys(inPlace) });
  else if (steps) for (const { action } of steps) reply({ refused: !inPlace[action](state), state });
  else reply({ state: (state = { floor: 0 }) });
}`;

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
  'bisim.config.ts': "export default { parallel: 1, rooms: [{ specs: '.', binding: 'pure.ts' }] };",
  'models.json': JSON.stringify({
    models: [
      {
        model: 'Lift',
        cfg: 'Lift.cfg',
        mode: 'guided',
        guided: { steps: 200 },
        reach: ['AtTop', 'Jumps'],
      },
    ],
  }),
  'adapter.mjs': adapter,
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

  it('check reports the depth at which the model reaches each goal', async () => {
    const { exitCode, stdout } = await run('check Lift.tla', ['AtGround', 'AtTop', 'LeavesTop']);
    expect(stdout).toContain(
      'goals reached: AtGround at depth 1, AtTop at depth 4, LeavesTop at depth 5',
    );
    expect(exitCode).toBe(0);
  });

  it('check is inconclusive if a goal is unreachable, even after a cached pass', async () => {
    await run('check Lift.tla', ['AtTop']);
    const { exitCode, stdout } = await run('check Lift.tla', ['AtTop', 'Jumps']);
    expect(stdout).toMatch(/inconclusive \(goal\)[^]*did not reach the goal Jumps[^]*next: /);
    expect(exitCode).toBe(4);
  });

  it('check does not count a state outside the constraints', async () => {
    const { stdout } = await run('check Lift.tla --config Low.cfg --json', ['AtTop']);
    expect(JSON.parse(stdout) as CheckReport).toMatchObject({
      verdict: 'unknown',
      goals: [{ name: 'AtTop', reached: false }],
    });
  });

  it('check says so if it did not count actions', async () => {
    const { stdout } = await run('check Lift.tla --no-coverage', []);
    expect(stdout).toContain('actions were not counted');
  });

  it.each([
    ['Missing', 'is not an operator of Lift'],
    ['floor', 'is not an operator of Lift'],
    ['At', 'has parameters'],
    ['Height', 'is neither TRUE nor FALSE'],
    ['Rise', 'is neither TRUE nor FALSE'],
    ['Arrives', 'is a temporal formula'],
  ])('%s is rejected as a goal before anything runs', async (goal, problem) => {
    for (const args of ['check Lift.tla', 'replay broken.ts']) {
      const { exitCode, stderr } = await run(args, [goal]);
      expect(stderr).toContain(`the goal ${goal} ${problem}`);
      expect(exitCode).toBe(2);
    }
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
  ])('replay %s misses only the goal that no step satisfies', async (args) => {
    const { exitCode, missed, output } = await replay(args, [...reachable, 'Jumps']);
    expect({ exitCode, missed }, output).toEqual({ exitCode: 4, missed: ['Jumps'] });
  });

  it.each(['tours', 'guided --steps 200', 'simulate --num 10 --depth 30'])(
    'replay --mode %s counts the steps of an adapter',
    async (mode) => {
      const exec = `${shellWord(process.execPath)} adapter.mjs`;
      const { exitCode, stdout } = await run(
        `replay Lift.tla --mode ${mode} --verbose`,
        reachable,
        '--exec',
        exec,
      );
      expect(stdout).toContain('goals reached: AtGround, AtTop, LeavesTop');
      expect(exitCode).toBe(0);
    },
  );

  it.each([
    'upOnly.ts --mode edges',
    'upOnly.ts --mode guided --steps 50',
    'upOnly.ts --trace long.itf.json',
  ])('replay %s does not count a step that only the model took', async (args) => {
    const { exitCode, missed, output } = await replay(args, reachable);
    expect({ exitCode, missed }, output).toEqual({ exitCode: 4, missed: ['LeavesTop'] });
  });

  it('a goal counts if any thread reaches it, but a separate shard cannot know that', async () => {
    const args = 'pure.ts --trace short.itf.json --trace long.itf.json';
    expect(await replay(`${args} --parallel 2`, ['AtTop'])).toMatchObject({
      exitCode: 0,
      missed: [],
    });
    const { exitCode, report } = await replay(`${args} --shard 1/2`, ['AtTop']);
    expect(report.reason).toMatch(/this shard did not reach the goal AtTop\nnext: Another shard/);
    expect(exitCode).toBe(4);
  });

  it('replay warns of a goal that reads a hidden variable', async () => {
    const { missed, report, output } = await replay('hidden.ts --mode tours', [
      'AtTop',
      'Returned',
    ]);
    expect(missed, output).toEqual([]);
    expect(report.warnings?.filter((text) => text.includes('goal'))).toEqual([
      'the goal Returned reads a hidden variable, which was not compared with the code',
    ]);
  });

  it('verify reports the goals of guided walks', async () => {
    const { exitCode, stdout } = await run('verify', []);
    expect(stdout).toMatch(/Goals reached in Lift +AtTop\n/);
    expect(stdout).toContain('the code did not reach the goal Jumps');
    expect(exitCode).toBe(4);
  });

  it('a failure outranks a missed goal, and its command repeats the goals', async () => {
    const { exitCode, report } = await replay('broken.ts', ['Jumps']);
    expect(report.failures[0]!.repeat).toContain('--reach Jumps');
    expect(exitCode).toBe(1);
  });

  it('a cached replay is reused only for the same goals and definitions', async () => {
    const args = 'pure.ts --trace long.itf.json';
    await replay(args, ['AtTop']);
    expect(await replay(args, ['AtTop'])).toMatchObject({ missed: [], report: { cached: true } });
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
