/**
 * Tests `bisim replay --exec` with adapters that follow the protocol, on correct and on faulty
 * code. An adapter is the child process that drives the code. The arguments of `adapter()` switch
 * on options and seeded bugs in mail.mjs.
 */
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { hasJava } from '../../../tlcPresent.ts';
import { adapter, MailProject } from './mailProject.ts';

const mail = new MailProject();
const toursMode = ['--mode', 'tours'];
afterEach(() => expect(mail.runningProcessIds()).toEqual([]));
afterAll(() => mail.toy.remove());

describe.skipIf(!hasJava)('replay through an adapter', () => {
  it(
    'replays every edge in one process, with one request for all steps of a path',
    { tags: 'full' },
    async () => {
      const { exitCode, report } = await mail.replay(adapter(), '--steps', '300');
      expect(report).toMatchObject({ verdict: 'ok', replayed: report.edges });
      expect(exitCode).toBe(0);
      // Known-bad cases are deliberately corrupted models that replay must reject.
      expect(report.knownBad.length).toBeGreaterThanOrEqual(2);
      const requests = mail.readLines('requests');
      const countRequests = (prefix: string): number =>
        requests.filter((r) => r.startsWith(prefix)).length;
      expect(countRequests('{"start"')).toBeLessThanOrEqual(report.paths + 10);
      expect(countRequests('{"steps"')).toBeLessThanOrEqual(countRequests('{"start"') + 10);
    },
  );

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
    const { report } = await mail.replay(adapter('hides'), ...toursMode, '--workers', '2');
    expect(report).toMatchObject({ verdict: 'ok', replayed: report.edges });
    expect(mail.readLines('pids').length).toBeGreaterThan(1);
  });

  it('sends the picked values in simulated behaviours too', { tags: 'full' }, async () => {
    const { report } = await mail.replay(adapter(), '--mode', 'simulate', '--num', '20');
    expect(report).toMatchObject({ verdict: 'ok', paths: 20 });
  });

  it('lets the code make its own choice if the handshake asks for that', async () => {
    const { report } = await mail.replay(adapter('chooses'), '--steps', '100');
    expect(report.verdict).toBe('ok');
    expect(mail.readLines('requests').join()).toContain('{"action":"Lose","args":{}}');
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
});
