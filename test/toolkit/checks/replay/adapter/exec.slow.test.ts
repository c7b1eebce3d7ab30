/**
 * Tests `bisim replay --exec` with adapters that follow the protocol, on correct and on faulty
 * code. An adapter is the child process that drives the code. The arguments of `adapter()` switch
 * on options and seeded bugs in mail.mjs.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { commandWords } from '../../../../../conformance/checks/replay/adapter/commandWords.ts';
import { shellWord } from '../../../../../conformance/base/text/shellWord.ts';
import { hasJava } from '../../../tlcPresent.ts';
import { adapter, MailProject } from './mailProject.ts';

const mail = new MailProject();
const toursMode = ['--mode', 'tours'];
afterEach(() => expect(mail.runningProcessIds()).toEqual([]));
afterAll(() => mail.toy.remove());

describe.skipIf(!hasJava)('replay through an adapter', () => {
  it('replays every edge in one process, with one request for all steps of a path', async () => {
    const { exitCode, report } = await mail.replay(adapter(), '--steps', '300');
    expect(report).toMatchObject({ verdict: 'ok', replayed: report.edges, cached: false });
    expect(exitCode).toBe(0);
    // Known-bad cases are deliberately corrupted models that replay must reject.
    expect(report.knownBad.length).toBeGreaterThanOrEqual(2);
    const requests = mail.readLines('requests');
    const countRequests = (prefix: string): number =>
      requests.filter((r) => r.startsWith(prefix)).length;
    expect(countRequests('{"start"')).toBeLessThanOrEqual(report.paths + 10);
    expect(countRequests('{"steps"')).toBeLessThanOrEqual(countRequests('{"start"') + 10);
  });

  it('sends the adapter the values that an action picks from the state, such as the message to receive', async () => {
    await mail.replay(adapter(), ...toursMode);
    const steps = mail
      .readLines('requests')
      .flatMap((line) => (JSON.parse(line) as { steps?: object[] }).steps ?? []);
    const m = { to: 'bob', n: 2 };
    expect(steps).toContainEqual({ action: 'Receive', args: { m } });
    expect(steps).toContainEqual({ action: 'Lose', args: { m } });
    expect(steps).toContainEqual({ action: 'Read', args: { u: 'ann', n: 1 } });
  });

  it('sends values that an action picks from a variable that the code does not expose, with several adapter processes', async () => {
    const { report } = await mail.replay(adapter('hides'), ...toursMode, '--parallel', '2');
    expect(report).toMatchObject({ verdict: 'ok', replayed: report.edges });
    expect(mail.readLines('pids').length).toBeGreaterThan(1);
  });

  it('sends the picked values in simulated behaviours too', async () => {
    const { report } = await mail.replay(adapter(), '--mode', 'simulation', '--num', '20');
    expect(report).toMatchObject({ verdict: 'ok', paths: 20 });
  });

  it('lets the code make its own choice if the handshake asks for that', async () => {
    const { report } = await mail.replay(adapter('chooses'), '--steps', '100');
    expect(report.verdict).toBe('ok');
    expect(mail.readLines('requests').join()).toContain('{"action":"Lose","args":{}}');
  });

  it('finds a model step that the code refuses, and shrinks the path to it', async () => {
    const { exitCode, failure } = await mail.replay(adapter('strict'));
    expect(exitCode).toBe(1);
    expect(failure).toMatchObject({ kind: 'missing', action: 'Read', steps: 4 });
  });

  it('finds a forbidden step, names its guard, and reproduces it from the saved trace', async () => {
    const { failure } = await mail.replay(adapter('lax'), '--save', 'failures');
    expect(failure).toMatchObject({ kind: 'forbidden', action: 'Receive', steps: 3 });
    expect(failure!.falseGuards).toEqual(['inbox[m.to] = <<>>']);
    // `repeat` is the command line that reproduces the failure.
    const rerun = await mail.run(commandWords(failure!.repeat).slice(1));
    expect(rerun.stdout).toContain('forbidden: ');
    expect(rerun.exitCode).toBe(1);
    const onCorrectCode = await mail.replay(adapter(), '--trace', failure!.saved!);
    expect(onCorrectCode.report.verdict).toBe('ok');
  });

  it('finds code that acts on a different message than the one it was given', async () => {
    const { failure } = await mail.replay(adapter('swaps'));
    expect(failure).toMatchObject({ kind: 'forbidden', action: 'Lose' });
  });

  it.each(['tours', 'walk'])(
    'finds code that refuses a step but changes its state anyway (%s)',
    async (mode) => {
      const { failure } = await mail.replay(adapter('mutates'), '--mode', mode);
      expect(failure).toMatchObject({ kind: 'mutated', args: [{ name: 'u', value: 'ann' }] });
    },
  );

  it('treats a reply without an outcome as the action that was sent', async () => {
    mail.toy.write({
      'try/Try.tla': String.raw`---- MODULE Try ----
VARIABLE held
Init == held = FALSE
Win == ~held /\ held' = TRUE
Lose == held /\ UNCHANGED held
Next == Win \/ Lose
====`,
      'try/Try.cfg': 'INIT Init\nNEXT Next\n',
      'try.mjs': `import { createInterface } from 'node:readline';
        const reply = (message) => console.log('@bisim', JSON.stringify(message));
        let held;
        for await (const line of createInterface({ input: process.stdin })) {
          const { bisim, start, steps = [] } = JSON.parse(line);
          if (bisim) reply({ version: 1, actions: [['Win', 'Lose']] });
          if (start) reply({ state: { held: (held = false) } });
          for (const _ of steps)
            reply({ outcome: held ? process.argv[2] : null, state: { held: (held = true) } });
        }`,
    });
    const run = (...words: string[]) => {
      const command = [process.execPath, 'try.mjs', ...words].map(shellWord).join(' ');
      return mail.run(['replay', 'try/Try.tla', '--exec', command, ...toursMode]);
    };
    expect((await run('Lose')).exitCode).toBe(0);
    expect((await run()).stdout).toContain('the code can do Win here, the model cannot');
  });

  it('reports when a failure does not recur in a new process', async () => {
    const { exitCode, failure } = await mail.replay(adapter('leaks'));
    expect(exitCode).toBe(1);
    expect(failure!.text).toContain('did not recur in a new process');
  });

  it('writes every report format', async () => {
    const formats = ['json', 'junit', 'github', 'html'];
    const reporters = formats.flatMap((format) => ['--reporter', `${format}=report.${format}`]);
    const args = ['replay', 'mail/Mail.tla', '--exec', adapter('strict'), ...reporters];
    expect((await mail.run(args)).exitCode).toBe(1);
    for (const format of formats)
      expect(readFileSync(join(mail.toy.root, `report.${format}`), 'utf8')).toContain('Read');
  });

  it('runs from bisim.config.ts, and never from the cache', async () => {
    const config = { parallel: 1, rooms: [{ specs: 'mail', exec: adapter() }] };
    mail.toy.write({ 'bisim.config.ts': `export default ${JSON.stringify(config)};` });
    const passed = await mail.run(['verify']);
    expect(passed.exitCode, passed.stdout + passed.stderr).toBe(0);
    expect(mail.runningProcessIds()).toEqual([]);
    const source = readFileSync(join(mail.toy.root, 'mail.mjs'), 'utf8');
    mail.toy.write({ 'mail.mjs': source.replace("has('strict')", 'true') });
    const failed = await mail.run(['verify']);
    mail.toy.write({ 'mail.mjs': source });
    expect(failed.stdout).toContain('but it is not enabled in the code');
    expect(failed.exitCode).toBe(1);
  });
});
