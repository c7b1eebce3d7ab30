/**
 * Runs every checking command to each exit code that it can have, in a process of its own, and
 * compares the last line of stdout and stderr together with that code.
 */
import { spawn } from 'node:child_process';
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasJava, testJar } from './tlcPresent.ts';
import { assertBuildIsFresh, ToyProject, waitForExit } from './toyProject.ts';

const verdicts = {
  0: 'ok',
  1: 'FAILED',
  2: 'ERROR',
  3: 'ERROR',
  4: 'INCONCLUSIVE',
  130: 'INTERRUPTED',
} as const;
type ExitCode = keyof typeof verdicts;

const spec = String.raw`---- MODULE Dial ----
EXTENDS Naturals
CONSTANT Top
VARIABLE level
Init == level = 0
Raise == level < 2 /\ level' = level + 1
Reset == level = Top /\ level' = 0
Next == Raise \/ Reset
Spec == Init /\ [][Next]_level /\ WF_level(Next)
TypeOK == level \in 0..2
Low == level < 2
Overflows == <>(level = 3)
Narrow == Spec /\ []Low
====
`;
const cfg = (entries: string, top = 2): string =>
  `SPECIFICATION Spec CONSTANT Top = ${top} CHECK_DEADLOCK FALSE ${entries}`;
const code = (raised: string): string => `
export const raise = (level) => (level < 2 ? ${raised} : undefined);
export const reset = (level, top) => (level === top ? 0 : undefined);`;
const binding = (module: string, top = 2): string => `
import { raise, reset } from '../src/${module}.js';
export default {
  name: 'dial', spec: 'dial/Dial.tla', model: 'dial/${top === 2 ? 'Dial' : 'Stuck'}.cfg',
  init: () => 0, view: (level) => ({ level }),
  actions: { Raise: (level) => raise(level), Reset: (level) => reset(level, ${top}) },
};`;
const config = (module: string, strict: boolean): string =>
  `export default { rooms: [{ specs: 'dial', binding: 'test/${module}.js' }], parallel: 1, gaps: { strict: ${strict} } };`;
const cluster = (commit: string): string =>
  `export default { name: 'idle', start: ({ name }) => name, receive() {}, view: (name) => ({ commit: ${commit} }) };`;
const jsonLines = (...rows: object[]): string =>
  rows.map((row) => `${JSON.stringify(row)}\n`).join('');
const log = (...actions: string[]): string =>
  jsonLines({ bisim: 'trace', version: 1, process: 'p' }, ...actions.map((action) => ({ action })));
const history = (result: number, extra = {}): string =>
  jsonLines(
    { process: 1, op: 'put', key: 'k', value: 1, result: null, invoke: 1, return: 2, status: 'ok' },
    { process: 2, op: 'get', key: 'k', result, invoke: 3, return: 4, status: 'ok', ...extra },
  );

const project = new ToyProject({
  'dial/Dial.tla': spec,
  'dial/Dial.cfg': cfg('INVARIANT TypeOK'),
  'dial/Low.cfg': cfg('INVARIANT Low'),
  'dial/Primed.cfg': cfg('INVARIANT Raise'),
  'dial/Live.cfg': cfg('PROPERTY Overflows'),
  // These have gaps: an ignored conjunct, and an action that is never enabled.
  'dial/Narrow.cfg': cfg('INVARIANT TypeOK').replace('Spec', 'Narrow'),
  'dial/Stuck.cfg': cfg('INVARIANT TypeOK', 9),
  'dial/models.json': {
    models: [
      {
        model: 'Dial',
        cfg: 'Dial.cfg',
        mode: 'check',
        replay: true,
        expect: { verdict: 'ok', distinct: 3 },
      },
    ],
  },
  'src/good.js': code('level + 1'),
  'src/bad.js': code('level + 2'),
  // The view omits `raises`, so no check detects its mutants.
  'src/counting.js': `
export const raise = (s) => (s.level < 2 ? { level: s.level + 1, raises: s.raises + 1 } : undefined);
export const reset = (s, top) => (s.level === top ? { level: 0, raises: 0 } : undefined);`,
  'test/counting.js': binding('counting').replace(
    '0, view: (level)',
    '({ level: 0, raises: 0 }), view: ({ level })',
  ),
  'test/good.js': binding('good'),
  'test/bad.js': binding('bad'),
  'test/stuck.js': binding('good', 9),
  'bad.config.ts': config('bad', false),
  'throwing.config.ts': config('throwing', false).replace('.js', '.ts'),
  'idle.js': cluster('0'),
  'diverged.js': cluster('name'),
  'interrupting.js': cluster("(globalThis.sent ??= process.kill(process.pid, 'SIGINT'), 0)"),
  // The loader hoists the import, and so moves the code to a later line.
  'src/throwing.ts': `export const reset = (): void => {};
export const raise = (): never => { throw new Error(sep); };
import { sep } from 'node:path';`,
  'test/throwing.ts': binding('throwing').replace('throwing.js', 'throwing.ts'),
  'throwing.ts': `import { raise } from './src/throwing.ts';\n${cluster('raise()')}`,
  'good.ndjson': log('Raise', 'Raise', 'Reset'),
  'bad.ndjson': log('Raise', 'Reset'),
  'short.ndjson': log('Raise', 'Raise'),
  'good.jsonl': history(1),
  'bad.jsonl': history(2),
  'misspelt.jsonl': history(1, { Result: 2 }),
  'result.json': {
    schema: 'bisim.error.1',
    verb: 'check',
    verdict: 'error',
    exitCode: 2,
    message: 'no spec',
  },
  'interrupt.mjs': `export function resolve(specifier, context, next) {
    if (specifier.endsWith('runCommandLine.js')) process.kill(process.pid, 'SIGINT');
    return next(specifier, context);
  }`,
  'interrupting/bin/java': `#!/bin/sh
case "$*" in *-version*) exec echo 'openjdk version "17.0.9"' >&2 ;; esac
kill -INT "$(cat "$(dirname "$0")/../../pid")"
exec sleep 600`,
});

/** The arguments of a command, with any variables of its environment. */
type Run = string | readonly [args: string, environment: NodeJS.ProcessEnv];

/** The signal arrives while the command waits for Java. */
const interruptedInJava = (args: string): Run => [
  args,
  { JAVA_HOME: join(project.root, 'interrupting'), BISIM_CACHE: join(project.root, 'empty') },
];
const interruptedAtStart = (args: string): Run => [
  args,
  { NODE_OPTIONS: '--no-warnings --loader ./interrupt.mjs' },
];

type Row = Record<ExitCode, Run | { readonly cannotOccur: string }>;

/** The run that passes exits with 3 if its report cannot be written, and with 130 if interrupted. */
const passing = (args: string): Pick<Row, 0 | 3 | 130> => ({
  0: args,
  3: `${args} --reporter junit=package.json/report.xml`,
  130: interruptedInJava(args),
});
const modelRow = (flags: string, withGap = 'Stuck'): Row => ({
  ...passing(`dial/Dial.tla ${flags}`),
  1: `dial/Dial.tla --config dial/Low.cfg ${flags}`,
  2: `dial/Missing.tla ${flags}`,
  4: `dial/Dial.tla --config dial/${withGap}.cfg ${flags}`,
});
const bindingRow: Row = {
  ...passing('test/good.js'),
  1: 'test/bad.js',
  2: 'test/missing.js',
  4: 'test/stuck.js',
};
const noVerdictOfItsOwn = { cannotOccur: 'it exits with 0 whatever the saved verdict is' };

/** The project is strict about gaps only in the runs that exit with 4. */
const table: Record<string, Row> = {
  check: modelRow('--checker engine'),
  simulate: modelRow('--num 2 --depth 5', 'Narrow'),
  graph: modelRow('', 'Narrow'),
  prove: modelRow('--invariant TypeOK --finite --workers 1'),
  explain: {
    ...passing('result.json'),
    1: noVerdictOfItsOwn,
    2: 'package.json',
    4: noVerdictOfItsOwn,
    130: interruptedAtStart('result.json'),
  },
  replay: bindingRow,
  coverage: bindingRow,
  mutate: {
    ...passing('test/good.js --code --max 1'),
    1: 'test/counting.js --code',
    2: 'test/bad.js --code',
    4: 'test/stuck.js --code',
  },
  fuzz: {
    ...passing('idle.js --steps 20'),
    1: 'diverged.js --waive crash',
    2: 'missing.js',
    4: 'idle.js --steps 20',
    130: 'interrupting.js',
  },
  validate: {
    ...passing('dial/Dial.tla good.ndjson'),
    1: 'dial/Dial.tla bad.ndjson',
    2: 'dial/Dial.tla missing.ndjson',
    4: 'dial/Dial.tla short.ndjson',
  },
  linearize: {
    ...passing('good.jsonl'),
    1: 'bad.jsonl',
    2: 'missing.jsonl',
    4: 'misspelt.jsonl',
    130: interruptedAtStart('good.jsonl'),
  },
  verify: {
    ...passing('--checker engine'),
    1: '--checker engine --config bad.config.ts',
    2: '--config missing.config.ts',
    4: '--checker engine',
  },
};

const cli = fileURLToPath(new URL('../../dist/conformance/cli.js', import.meta.url));

/** Returns the output, whose last line must agree with the expected exit code. */
async function runTo(expected: ExitCode, command: string, run: Run): Promise<string> {
  const [args, environment] = typeof run === 'string' ? [run, {}] : run;
  project.write({ 'bisim.config.ts': config('good', expected === 4) });
  const env = {
    ...process.env,
    BISIM_CACHE: project.cache,
    TLA2TOOLS_JAR: (await testJar()).path,
    // Annotations must not follow the last line.
    GITHUB_ACTIONS: 'true',
    GITHUB_STEP_SUMMARY: '',
    CI: '1',
    ...environment,
  };
  const script = `echo $$ > pid; exec "$0" "$1" ${command} ${args} 2>&1`;
  const child = spawn('sh', ['-c', script, process.execPath, cli], { cwd: project.root, env });
  const { exitCode, stdout: output } = await waitForExit(child);
  expect(exitCode, output).toBe(expected);
  expect(output).toMatch(new RegExp(`(^|\n)${verdicts[expected]}: .+ \\(exit ${expected}\\)\n$`));
  if (expected !== 0) expect(output).toMatch(/^ *next: \S/m);
  return output;
}

beforeAll(() => {
  assertBuildIsFresh();
  chmodSync(join(project.root, 'interrupting/bin/java'), 0o755);
});
afterAll(() => project.remove());

describe.skipIf(!hasJava)('the last line', () => {
  for (const [command, row] of Object.entries(table)) {
    for (const [exitCode, run] of Object.entries(row)) {
      if (typeof run === 'object' && 'cannotOccur' in run) continue;
      it(`of ${command} agrees with exit code ${exitCode}`, async () => {
        await runTo(Number(exitCode) as ExitCode, command, run);
      });
    }
  }

  it.each([
    ['check', '--misspelt', 'next: Run bisim check --help'],
    ['misspelt', '', 'next: Run bisim --help'],
    ['check', 'dial/Dial.tla --json --reporter junit', 'would both print on stdout'],
  ])('follows the usage error in %s %s', async (command, args, message) => {
    expect(await runTo(2, command, args)).toContain(message);
  });

  it('of the engine names the mistake in a primed invariant', async () => {
    const args = 'dial/Dial.tla --config dial/Primed.cfg --checker engine';
    expect(await runTo(4, 'check', args)).toMatch(/next: Remove Raise.*\n\n.*about one state/);
  });

  it.each([
    ['replay', 'test/throwing.ts'],
    ['fuzz', 'throwing.ts'],
    ['verify', '--checker engine --config throwing.config.ts'],
  ])('of %s follows the line of the code that threw', async (command, args) => {
    expect(await runTo(1, command, args)).toMatch(/throwing.ts:2\)\n +2 \| export const raise/);
  });

  it.each([
    ['replay', 'test/throwing.ts'],
    ['fuzz', 'throwing.ts'],
  ])('of %s for an editor follows an error at the line that threw', async (command, file) => {
    await runTo(1, command, `${file} --reporter editor=problems.txt`);
    const problems = readFileSync(join(project.root, 'problems.txt'), 'utf8');
    expect(problems).toMatch(/^src\/throwing.ts:2:1: error: /m);
  });

  it.each([
    ['check', 'Low.cfg --checker engine', /^dial\/Dial.tla:11:8: .*\n +11 \| Low ==/m],
    ['check', 'Live.cfg --checker engine', /^dial\/Dial.tla:12:1: .*\n +12 \| Overflows ==/m],
    ['prove', 'Low.cfg --invariant TypeOK --finite --workers 1', /Dial.tla:11:8.*\n +11 \| Low ==/],
  ])('of %s with %s follows the source line of the property', async (command, args, source) => {
    expect(await runTo(1, command, `dial/Dial.tla --config dial/${args}`)).toMatch(source);
  });
});
