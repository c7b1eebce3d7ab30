// Tests the explorer's server through its HTTP API: running code alongside the model, reloading
// edited files, and saving paths. The code is attached by a pure binding, a running (stateful)
// binding or an adapter program. `codeOnly` lists the steps that the code allows but the spec
// forbids.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ExplorerApi } from '../../../../conformance/ui/explore/api.ts';
import { httpClient } from '../../../../conformance/ui/explore/server/httpClient.ts';
import { exploreReportSchema } from '../../../../conformance/results/schemas/exploreReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava } from '../../tlcPresent.ts';
import { waitForExit, type ToyProject } from '../../toyProject.ts';
import {
  acceptsOldMessagesBug,
  afterEdit,
  mailCode,
  mailKinds,
  mailProject,
  mailSpec,
  walk,
} from './mailProject.ts';
import { startExplorer } from './server.ts';

const suiteOptions = { skip: !hasJava, timeout: 180_000 };
const specOnly = { file: 'Mail.tla', exec: undefined };
const attachments = Object.entries(mailKinds);
/** After these steps the spec forbids receiving message 1, which is older than message 2. */
const outOfOrderSteps = ['Send 1', 'Send 2', 'Receive 2'];

function newProject(bugs?: Parameters<typeof mailProject>[0]): ToyProject {
  const project = mailProject(bugs);
  onTestFinished(() => project.remove());
  return project;
}

async function openExplorer(
  { root }: ToyProject,
  { file, exec }: { file: string; exec?: string | undefined },
): Promise<ExplorerApi> {
  const { api, close } = await startExplorer(join(root, file), { exec });
  onTestFinished(close);
  return api;
}

const readProjectFile = ({ root }: ToyProject, file: string): string =>
  readFileSync(join(root, file), 'utf8');

describe('running the code alongside the model', suiteOptions, () => {
  it.each(attachments)(
    '%s: follows several branches, and shows state differences, refused steps and crashes',
    { tags: 'full' },
    async (_, kind) => {
      const onSend = 'if (n === 3) return s.sent.size === 0 ? undefined : process.exit(7);';
      const api = await openExplorer(newProject({ stores: '1', onSend }), kind);
      const divergentView = await api.view(await walk(api, 'Send 2', 'Receive 2'));
      // `apart` lists where the states of the code and the model differ.
      expect(divergentView.step?.apart?.parts).toEqual([{ at: 'last', code: '1', model: '2' }]);
      expect((await walk(api, 'Send 3')).problem).toContain(
        'the model can do Send(3) here, but it is not enabled in the code',
      );
      expect((await walk(api, 'Send 1', 'Send 3')).problem).toContain('code 7');
      expect((await walk(api, 'Send 1', 'Send 3', 'Send 2')).problem).toBeUndefined();
      const agreeingStep = await walk(api, 'Send 1', 'Receive 1');
      expect(agreeingStep.problem).toBeUndefined();
      expect((await api.view(agreeingStep)).code?.state).toEqual({ sent: '{1}', last: '1' });
    },
  );

  it(
    'survives an endless loop, a promise that never settles and an uncaught error',
    { tags: 'full' },
    async () => {
      const onSend = `if (s.sent.has(n)) for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      if (n === 2) return new Promise(() => {});
      if (n === 3) Promise.reject(new Error('lost'));`;
      const api = await openExplorer(newProject({ onSend }), mailKinds.running);
      const { node } = await walk(api, 'Send 1');
      const keys = (await api.view({ node })).codeOnly.map(({ key }) => key);
      expect((await api.follow({ from: node, keys })).steps).toMatchObject([
        { action: 'Send', problem: expect.stringContaining('did not return within 1000 ms') },
      ]);
      expect((await walk(api, 'Send 2')).problem).toContain('timed out after 1000 ms');
      expect((await walk(api, 'Send 3')).problem).toMatch(/uncaught error.*lost/);
      expect((await walk(api, 'Send 1', 'Receive 1')).problem).toBeUndefined();
    },
  );

  it('does not blame the code after an ignored action', async () => {
    const project = newProject();
    project.write({
      'ignoring.mjs': `import { mail } from './pure.mjs';
        export default { ...mail, ignored: ['Send'], actions: { Receive: mail.actions.Receive } };`,
    });
    const api = await openExplorer(project, { file: 'ignoring.mjs' });
    const { code } = await api.view(await walk(api, 'Send 1', 'Receive 1'));
    expect(code?.error).toBe('the binding does not run Send');
  });

  it('continues after an ignored action in the state that decode returns', async () => {
    const project = newProject({ stores: '7' });
    project.write({
      'ignoring.mjs': `import { mail } from './pure.mjs';
        export default { ...mail, ignored: ['Send'], actions: { Receive: mail.actions.Receive },
          decode: ({ sent, last }) => ({ sent, last }) };`,
    });
    const api = await openExplorer(project, { file: 'ignoring.mjs' });
    const { code } = await api.view(await walk(api, 'Send 1', 'Receive 1'));
    expect(code).toEqual({ state: { sent: '{1}', last: '7' } });
  });

  it(
    'restarts running code only when the path branches from an earlier step',
    { tags: 'full' },
    async () => {
      const project = newProject();
      const api = await openExplorer(project, mailKinds.running);
      await api.view(await walk(api, 'Send 1', 'Receive 1'));
      await walk(api, 'Send 1', 'Receive 1', 'Send 2');
      expect(readProjectFile(project, 'tmp/log')).toBe('start\n');
      await walk(api, 'Send 1', 'Send 2');
      expect(readProjectFile(project, 'tmp/log')).toBe('start\nstop\nstart\n');
    },
  );

  it('like replay, accepts running code whose hidden variables have other values', async () => {
    const project = newProject();
    project.write({
      'Coin.tla': `---- MODULE Coin ----
VARIABLES coin, shown
Init == coin = 0 /\\ shown = 0
Toss == coin = 0 /\\ coin' \\in {1, 2} /\\ UNCHANGED shown
Show == coin # shown /\\ shown' = coin /\\ UNCHANGED coin
Win(n) == coin = n /\\ shown' = n /\\ UNCHANGED coin
vars == <<coin, shown>>
Terminating == shown = 2 /\\ UNCHANGED vars
Next == Terminating \\/ Toss \\/ Show \\/ \\E n \\in {1, 2} : Win(n)
====`,
      'Coin.cfg': 'INIT Init NEXT Next',
      'coin.mjs': `export default {
        name: 'coin', spec: 'Coin.tla', hidden: ['coin'],
        start: () => ({ coin: 0, shown: 0 }), observe: ({ shown }) => ({ shown }),
        actions: {
          Toss: (s) => s.coin === 0 && (s.coin = 2),
          Show: (s) => s.coin !== s.shown && (s.shown = s.coin),
          Win: (s, { n }) => s.coin === n && (s.shown = n),
        },
      };`,
    });
    const api = await openExplorer(project, { file: 'coin.mjs' });
    expect((await api.view(await walk(api, 'Toss 1'))).codeOnly).toEqual([]);
    // `Terminating` is the final stuttering step of a PlusCal algorithm, which a binding need not
    // implement.
    const end = await walk(api, 'Toss 2', 'Show', 'Terminating');
    expect((await api.view(end)).code).toEqual({ state: { shown: '2' } });
    await api.save({ ...end, format: 'itf', file: 'end.itf.json' });
    expect(JSON.parse(readProjectFile(project, 'end.itf.json'))).toHaveProperty('states.length', 4);
    for (const action of ['Show', 'Win']) {
      const step = await walk(api, 'Toss 1', action);
      expect(step.problem).toBeUndefined();
      expect((await api.view(step)).code?.error).toContain('which the spec allows');
      await expect(api.save({ ...step, format: 'vitest', file: 'a.test.ts' })).rejects.toThrow(
        'cannot be a test',
      );
    }
  });
});

describe('reloading', suiteOptions, () => {
  it('switches to the model of a scenario, unless that fails to load', async () => {
    const project = newProject();
    const paths = ['Mail', 'Other', 'None'].map((title) => {
      const model = { spec: 'Mail.tla', cfg: `${title}.cfg` };
      const path = { steps: [{}, { action: 'Send' }], lasso: 'stuttering' };
      project.write({
        [`${title}.json`]: { schema: 'bisim.scenario.1', title, description: '', model, ...path },
      });
      return join(project.root, `${title}.json`);
    });
    project.write({ 'Other.cfg': 'INIT Init NEXT Next' });
    const { api, close } = await startExplorer(paths);
    onTestFinished(close);
    const { node } = (await api.scenario({ index: 1 })).steps[1]!;
    await expect(api.scenario({ index: 2 })).rejects.toThrow('None.cfg');
    expect(await api.overview({})).toMatchObject({ title: 'Other', revision: 1 });
    expect((await api.view({ node })).step?.action).toBe('Send');
    await expect(api.save({ node, format: 'vitest', file: 'a.test.ts' })).rejects.toThrow(
      'liveness',
    );
  });

  it('picks up edits, keeps the last good model, and rejects stale nodes', async () => {
    const project = newProject(acceptsOldMessagesBug);
    const api = await openExplorer(project, mailKinds.pure);
    const replaceAndReload = (file: string, text: string) =>
      afterEdit(api, () => {
        project.write({ 'tmp/new': text });
        renameSync(join(project.root, 'tmp/new'), join(project.root, file));
      });
    const staleStep = await walk(api, ...outOfOrderSteps);
    expect(await replaceAndReload('mail.mjs', "export * from './later.mjs';")).toMatchObject({
      revision: 0,
      error: expect.stringContaining('later.mjs'),
    });
    expect((await api.view(staleStep)).codeOnly).toHaveLength(1);

    expect(await replaceAndReload('later.mjs', mailCode())).not.toHaveProperty('error');
    expect((await api.view(await walk(api, ...outOfOrderSteps))).codeOnly).toEqual([]);
    await expect(api.view(staleStep)).rejects.toThrow('reloaded');

    const removed = await afterEdit(api, () => rmSync(join(project.root, 'Mail.cfg')));
    expect(removed.error).toContain('Mail.cfg');
    expect(await replaceAndReload('Mail.cfg', 'INIT Init NEXT Next')).toMatchObject({
      revision: 2,
    });
    expect((await api.view(await walk(api))).invariants).toEqual([]);
  });
});

/**
 * Returns the failure message of each test file, sorted by file name. It is empty if the file
 * passed.
 */
async function runVitest({ root }: ToyProject): Promise<string[]> {
  const args = [
    'node_modules/vitest/vitest.mjs',
    'run',
    '--reporter=json',
    '--outputFile=tests.json',
    '--maxWorkers=1',
    '--no-isolate',
  ];
  await waitForExit(spawn(process.execPath, args, { cwd: root }));
  const { testResults } = JSON.parse(readFileSync(join(root, 'tests.json'), 'utf8')) as {
    testResults: {
      name: string;
      message: string;
      assertionResults: { failureMessages: string[] }[];
    }[];
  };
  return testResults
    .sort((a, b) => a.name.localeCompare(b.name))
    .map(({ message, assertionResults }) => message || assertionResults[0]!.failureMessages.join());
}

describe('saving', suiteOptions, () => {
  it(
    'writes traces and tests that fail with the bug and pass without it',
    { tags: 'full' },
    async () => {
      const project = newProject(acceptsOldMessagesBug);
      const replayCommands: string[][] = [];
      for (const [name, { file, exec }] of attachments) {
        const { api, close } = await startExplorer(join(project.root, file), { exec });
        onTestFinished(close);
        // Receive is still enabled here, but only for another message.
        const before = await walk(api, ...outOfOrderSteps, 'Send 3');
        const keys = (await api.view(before)).codeOnly.map(({ key }) => key);
        expect(keys, name).toHaveLength(1);
        const { node } = (await api.follow({ from: before.node, keys })).steps[0]!;
        await api.save({ node, format: 'vitest', file: `saved/${name}.test.ts` });
        const saved = await api.save({ node, format: 'itf', file: `${name}.itf.json` });
        replayCommands.push([
          'replay',
          file,
          '--mode=trace',
          '--trace',
          saved.file,
          ...(exec ? ['--exec', exec] : []),
        ]);
        await close();
      }
      const api = await openExplorer(project, specOnly);
      await api.save({
        ...(await walk(api, 'Send 1')),
        format: 'vitest',
        file: 'saved/valid.test.ts',
      });
      await api.save({
        ...(await walk(api, 'Send 3', 'Receive')),
        format: 'vitest',
        file: 'saved/violation.test.ts',
      });

      const forbidden = expect.stringMatching(/forbidden.*Receive/);
      // In file name order: the three tests of the buggy code fail, valid.test.ts passes, and
      // violation.test.ts fails.
      expect(await runVitest(project)).toEqual([
        forbidden,
        forbidden,
        forbidden,
        '',
        expect.stringContaining('Small'),
      ]);
      for (const args of replayCommands) {
        const { exitCode, stdout, stderr } = await runInProcess(project, args);
        expect([exitCode, stdout], stderr).toEqual([1, forbidden]);
        expect(stderr).not.toContain('.itf.json');
      }

      project.write({
        'mail.mjs': mailCode(),
        'Mail.tla': mailSpec.replace('m > last', 'm > last /\\ m < 3'),
      });
      expect(await runVitest(project)).toEqual(['', '', '', '', '']);
    },
  );

  it('writes only new files inside the project', async () => {
    const [project, outside] = [newProject(), newProject().temporary];
    symlinkSync(outside, join(project.root, 'linked'));
    symlinkSync(join(outside, 'none'), join(project.root, 'dangling.itf.json'));
    project.write({ 'old.itf.json': 'mine' });
    const api = await openExplorer(project, specOnly);
    const { node } = await walk(api);
    for (const [file, reason] of [
      [join(outside, 'a.itf.json'), 'outside the project'],
      [join(relative(project.root, outside), 'a.itf.json'), 'outside the project'],
      ['linked/new/a.itf.json', 'outside the project'],
      ['dangling.itf.json', 'already exists'],
      ['dangling.itf.json/a.itf.json', 'no such file'],
      ['old.itf.json', 'already exists'],
      ['tsconfig.json', 'must end in .itf.json'],
      ['a\0.itf.json', 'control characters'],
    ] as const)
      await expect(api.save({ node, format: 'itf', file }), file).rejects.toThrow(reason);
    expect(readdirSync(outside)).toEqual([]);
    expect(readProjectFile(project, 'old.itf.json')).toBe('mine');
  });
});

describe('bisim explore', suiteOptions, () => {
  it(
    'prints its address, and on Ctrl-C stops the code and the programs that it started',
    { tags: 'full' },
    async () => {
      const project = newProject();
      // The child program inherits stderr, so the output of `bisim explore` ends only after that
      // child has exited.
      const codeThatStartsProgram = `import { spawn } from 'node:child_process';
      spawn('sleep', ['200'], { stdio: 'inherit' });
      console.log('from the code');`;
      project.write({ 'mail.mjs': codeThatStartsProgram + mailCode() });
      const child = project.start(['explore', 'running.mjs', '--json', '--watch', 'last + 1']);
      onTestFinished(() => void child.kill());
      const result = waitForExit(child);
      const line = String(await once(child.stdout!, 'data'));
      const api = httpClient(exploreReportSchema.parse(JSON.parse(line)).url!);
      expect(await api.overview({})).toMatchObject({ hasCode: true, watches: ['last + 1'] });
      await walk(api, 'Send 1');
      child.kill('SIGINT');
      expect(await result).toEqual({
        exitCode: 130,
        stdout: line,
        stderr: expect.stringContaining('from the code'),
      });
      expect(readProjectFile(project, 'tmp/log')).toBe('start\nstop\nclose\n');
    },
  );

  it(
    'does not mix what a binding prints into the JSON report of --out',
    { tags: 'full' },
    async () => {
      const project = newProject();
      project.write({ 'mail.mjs': `console.log('from the code');${mailCode()}` });
      const { stdout } = await waitForExit(
        project.start(['explore', 'pure.mjs', '--json', '--out=a.html']),
      );
      expect(exploreReportSchema.safeParse(JSON.parse(stdout)).success).toBe(true);
    },
  );

  it('names the environment variables whose values --out writes into the page', async () => {
    const project = newProject();
    project.write({
      'IOUtils.tla': '---- MODULE IOUtils ----\nIOEnv == CHOOSE r : TRUE\n====',
      'Env.tla': `---- MODULE Env ----
EXTENDS IOUtils
VARIABLE x
Init == x = IOEnv.PATH
Next == UNCHANGED x
====`,
      'Env.cfg': 'INIT Init NEXT Next',
    });
    const { stdout } = await runInProcess(project, ['explore', 'Env.tla', '--out=a.html']);
    expect(stdout).toContain('contains the values of these environment variables: PATH\n');
  });

  it.each([
    ['None.tla', 'None.tla'],
    ['Mail.tla Mail.cfg', '--config Mail.cfg'],
    ['mail.mjs', 'exports 0 bindings'],
    ['pure.mjs --exec x', '--exec replaces a binding'],
    ['Mail.tla --exec x --out a.html', '--exec needs a server'],
    ['Mail.tla --out Mail.tla', 'not an HTML file'],
  ])('rejects %s', async (words, message) => {
    const { exitCode, stderr } = await runInProcess(newProject(), ['explore', ...words.split(' ')]);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(message)]);
  });
});
