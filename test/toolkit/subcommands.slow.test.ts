/**
 * Runs every subcommand of the built `bisim` in a process of its own. The --json output of each must
 * match its published schema, with no extra fields.
 */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { subcommandsFor } from '../../conformance/ui/commands/subcommands.ts';
import { createRecorder } from '../../conformance/recorder.ts';
import {
  isReportingCommand,
  reportingCommands,
  reportSchema,
} from '../../conformance/results/reportSchemas.ts';
import { getJar } from '../../conformance/tla/tlc/jar.ts';
import { badInputProject } from './badInputProject.ts';
import { assertBuildIsFresh, oneThread, toyFiles, type ToyProject } from './toyProject.ts';

/** A server that never answers, so that the worker waits until its timeout. */
const server = createServer((socket) => socket.on('error', () => socket.destroy()).resume());
server.listen(0, '127.0.0.1');
await once(server, 'listening');
const port = String((server.address() as AddressInfo).port);
afterAll(() => void server.close());

let project: ToyProject;
let environment: NodeJS.ProcessEnv;
beforeAll(async () => {
  assertBuildIsFresh();
  environment = { TLA2TOOLS_JAR: (await getJar()).path };
  project = badInputProject(0);
  const cluster = (commit: string): string =>
    `export default { name: 'idle', start: ({ name }) => name, receive() {}, view: (name) => ({ commit: ${commit} }) };`;
  project.write({ 'test/idle.ts': cluster('0'), 'test/diverged.ts': cluster('name') });
  // Otherwise `init` would build the whole package, to add it. The slow tests of `init` cover that.
  project.write({
    'made/package.json': { type: 'module', devDependencies: { bisim: 'file:bisim.tgz' } },
  });
  const recorder = createRecorder({ file: `${project.root}/run.ndjson`, process: 'p' });
  recorder.record('Invoke', { c: 'c1' }, { call: { c1: 'open', c2: 'idle' } });
  // This event omits `call`, which the spec's Apply also changes, so the recording is rejected.
  recorder.record('Apply', { c: 'c1' }, { value: 'c1' });
  recorder.close();
});
afterAll(() => project.remove());

const history = 'it\'s a "dir"/history.jsonl';
const registerSpec = 'specs/MCRegister.tla';
/**
 * Each case is a schema name, a command line and its allowed exit codes. Together they cover the
 * verdicts of the schemas.
 */
const cases: [name: string, args: string[], exitCodes: number[]][] = [
  [
    'check',
    ['check', 'it\'s a "dir"/Register.tla', '--config', 'specs/MCRegister.cfg', '--coverage'],
    [0],
  ],
  ['simulate', ['simulate', registerSpec, '--num', '2'], [0]],
  // This TypeOK omits a variable, so the proof is inconclusive. prove/verdict.slow.test.ts checks the
  // schema of the other results.
  ['prove', ['prove', registerSpec, '--invariant=TypeOK'], [4]],
  ['explore', ['explore', registerSpec, '--out', 'explorer.html'], [0]],
  ['eval', ['eval', registerSpec, 'Clients', '--constant', 'Clients={a}'], [0]],
  ['graph', ['graph', registerSpec, '--invariant', 'TypeOK'], [0]],
  ['types', ['types', 'specs/Register.tla', '--config', 'specs/MCRegister.cfg'], [0]],
  ['replay', ['replay', 'test/running.ts', '--steps', '200'], [0]],
  ['replay', ['replay', 'test/throws.ts'], [1]],
  ['fuzz', ['fuzz', 'test/idle.ts', '--steps', '20'], [0]],
  ['fuzz', ['fuzz', 'test/diverged.ts', '--waive', 'crash'], [1]],
  ['coverage', ['coverage', 'test/throws.ts'], [0, 1]],
  [
    'mutate',
    ['mutate', 'test/register.ts', '--config', 'specs/MCRegister.cfg', '--spec', '--max', '1'],
    [0, 1],
  ],
  ['validate', ['validate', 'test/running.ts', 'run.ndjson'], [1]],
  ['verify', ['verify'], [0]],
  ['linearize', ['linearize', history], [0]],
  ['explain', ['explain', 'result.json'], [0]],
  ['init', ['init', 'made'], [0]],
  ['doctor', ['doctor', '--offline'], [0, 1, 2]],
  ['fetch', ['fetch'], [0]],
  ['worker', ['worker', '127.0.0.1', '--port', port, '--workers', '1', '--timeout', '1'], [4]],
  ['error', ['check', 'none.tla'], [2]],
];

let lastOutput = '';
for (const [name, args, codes] of cases) {
  it(`bisim ${args.join(' ').replace(port, 'PORT')}`, async () => {
    // The fixture's own models.json is invalid.
    if (name === 'verify') project.write({ ...toyFiles, ...oneThread });
    if (name === 'explain') project.write({ 'result.json': lastOutput });
    const { exitCode, stdout, stderr } = await project.run([...args, '--json'], environment);
    expect(codes, stdout + stderr).toContain(exitCode);
    if (!isReportingCommand(name)) throw new Error(`${name} has no schema`);
    const report: unknown = JSON.parse(stdout);
    expect((await reportSchema(name)).parse(report)).toEqual(report);
    lastOutput = stdout;
  });
}

/** The subcommands that print no report: each command line, and a part of its output. */
const plainCases: [args: string[], output: string][] = [
  [['schema', 'check'], '"bisim.check.1"'],
  [['completion', 'bash'], '__complete'],
];

it.each(plainCases)('bisim %j', async (args, output) => {
  const { exitCode, stdout } = await project.run(args);
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining(output)]);
});

it('covers every subcommand and every schema', async () => {
  const commandLines = [...cases.map(([, args]) => args), ...plainCases.map(([args]) => args)];
  expect(new Set(commandLines.map(([name]) => name))).toEqual(
    new Set(Object.keys(await subcommandsFor(undefined))),
  );
  expect(new Set(cases.map(([name]) => name))).toEqual(new Set(reportingCommands));
});
