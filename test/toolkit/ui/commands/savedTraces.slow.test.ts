/** Tests `validate` and `eval` on traces and logs as other tools save them. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import type { ValidateReport } from '../../../../conformance/results/schemas/validateReport.ts';
import { launchText } from '../../project/launch/launchText.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));

const bisim = (...args: string[]): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, [cli, ...args], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, LOG: 'log.ndjson' },
  });

const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);

const writeItf = (name: string, params: string[], ...states: object[]): void =>
  write(`${name}.itf.json`, JSON.stringify({ params, vars: ['x'], states }));

describe.skipIf(!hasJava)('saved traces', () => {
  beforeAll(async () => {
    await writeModule(
      'Steps',
      "EXTENDS Naturals\nCONSTANT Step\nVARIABLE x\nInit == x = 0\nNext == x' = x + Step",
    );
    write('Open.cfg', 'INIT Init NEXT Next');
    write('One.cfg', 'INIT Init NEXT Next CONSTANT Step = 1');
    writeItf('two', ['Step'], { Step: { '#bigint': '2' }, x: 0 }, { x: 2 });
    writeItf('unlisted', [], { Step: 3, x: 0 }, { Step: 3, x: 3 });
    writeItf('wrong', ['Step'], { Step: 3, x: 0 }, { x: 2 });
    writeItf('changing', ['Step'], { Step: 2, x: 0 }, { Step: 3, x: 2 });
    writeItf('infinite', ['Step'], { Step: { '#unserializable': 'Nat' }, x: 0 }, { x: 2 });
    await writeModule('Reader', 'EXTENDS Json, IOUtils\nLog == ndJsonDeserialize(IOEnv.LOG)');
    write('log.ndjson', '{"x":0}\n{"x":1}\n{"x":3,"time":1.5}\n');
  });

  it('checks each trace with its own constants if there is no cfg', () => {
    const files = ['two.itf.json', 'unlisted.itf.json', 'wrong.itf.json'];
    const report = JSON.parse(
      bisim('validate', 'Steps.tla', ...files, '--json').stdout,
    ) as ValidateReport;
    expect(report.traces).toMatchObject([
      { verdict: 'accepted' },
      { verdict: 'accepted' },
      { verdict: 'rejected', rejection: { event: { line: 1, stateNumber: 2 } } },
    ]);
  });

  const writeRecording = (name: string, Step: unknown, x: number): void => {
    const header = { bisim: 'trace', version: 1, process: 'p', constants: { Step } };
    write(name, `${JSON.stringify(header)}\n${JSON.stringify({ changed: { x } })}\n`);
  };

  it('checks each recording with the constants of its header if there is no cfg', () => {
    writeRecording('right.ndjson', 2, 2);
    writeRecording('wrong.ndjson', 3, 2);
    const files = ['right.ndjson', 'wrong.ndjson'];
    const { stdout } = bisim('validate', 'Steps.tla', ...files, '--separate', '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      traces: [{ verdict: 'accepted' }, { verdict: 'rejected' }],
    });
  });

  it('does not guess whether an array in a header is a set', () => {
    writeRecording('array.ndjson', [1], 2);
    const { stderr } = bisim('validate', 'Steps.tla', 'array.ndjson');
    expect(stderr).toContain('the header has Step in JSON that allows two readings');
  });

  it('completes a cfg from the traces, which then override nothing', () => {
    const files = ['two.itf.json', 'unlisted.itf.json'];
    const { stdout } = bisim('validate', 'Steps.tla', ...files, '--config', 'Open.cfg', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'ok', gaps: [] });
  });

  it.each([
    ['infinite', 'neither the model nor infinite.itf.json gives a value to Step'],
    ['changing', 'Step is a constant of the spec, but differs between states 1 and 2'],
  ])('refuses a trace whose constant is %s, even beside a complete one', (name, message) => {
    const { stderr } = bisim('validate', 'Steps.tla', 'two.itf.json', `${name}.itf.json`);
    expect(stderr).toContain(message);
  });

  it.each([
    [['--config', 'One.cfg'], '2\n'],
    [['--constant', 'Step=5'], '5\n'],
  ])('ranks the constants of a trace against %j in eval', (flags, value) => {
    expect(bisim('eval', 'Steps.tla', 'Step', '--trace', 'two.itf.json', ...flags).stdout).toBe(
      value,
    );
  });

  it('says so if eval takes a constant from the cfg because that of the trace is unreadable', () => {
    const flags = ['--trace', 'infinite.itf.json', '--config', 'One.cfg'];
    expect(bisim('eval', 'Steps.tla', 'Step', ...flags)).toMatchObject({
      stdout: '1\n',
      stderr: expect.stringContaining('its value of Step cannot be read') as string,
    });
  });

  it('rejects a log of states at the line that no step explains', () => {
    const flags = ['--format', 'states', '--config', 'One.cfg'];
    expect(bisim('validate', 'Steps.tla', 'log.ndjson', ...flags)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('3 | {"x":3,"time":1.5}') as string,
    });
  });

  it('does not call a run constant if only its first step changes the state', () => {
    write('once.ndjson', '{"x":0}\n{"x":1}\n{"x":1}\n');
    const flags = ['--format', 'states', '--config', 'One.cfg', '--json'];
    const { stdout } = bisim('validate', 'Steps.tla', 'once.ndjson', ...flags);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'ok', gaps: [] });
  });

  it('has a gap for a setting of a .launch file, also if it was added after a cached run', () => {
    const model = { specName: 'Steps', modelBehaviorInit: 'Init', modelBehaviorNext: 'Next' };
    const gapsWith = (settings: Readonly<Record<string, string>>): unknown => {
      write('Saved.launch', launchText({ ...model, ...settings }));
      const { stdout } = bisim('validate', 'Saved.launch', 'two.itf.json', '--json');
      return (JSON.parse(stdout) as ValidateReport).gaps;
    };
    expect(gapsWith({})).toEqual([]);
    expect(gapsWith({ novelty: 'on' })).toMatchObject([{ id: 'ignored-setting', name: 'novelty' }]);
  });

  it('advises a step property that works in a spec without vars', () => {
    const flags = ['--config', 'One.cfg', '--invariant', 'Next'];
    const { stderr } = bisim('validate', 'Steps.tla', 'two.itf.json', ...flags);
    expect(stderr).toContain("--property '[][Next]_<<x>>'");
  });

  it('reads a log in eval, and notes a truncated number', () => {
    expect(bisim('eval', 'Reader.tla', 'Log[3]')).toMatchObject({
      stdout: '[time |-> 1, x |-> 3]\n',
      stderr: 'note: log.ndjson:3: 1.5 is read as 1, as by TLC\n',
    });
  });

  it('writes no file in eval', () => {
    const { stderr } = bisim('eval', 'Reader.tla', 'JsonSerialize("out.json", Log)');
    expect(stderr).toContain('JsonSerialize writes a file');
    expect(existsSync(join(folder, 'out.json'))).toBe(false);
  });
});
