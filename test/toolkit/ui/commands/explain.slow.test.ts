/** Tests `bisim explain`, which describes a saved result in words, and `bisim schema`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { runExplain } from '../../../../conformance/ui/commands/explain/runExplain.ts';
import { outcomeText } from '../../../../conformance/report/text/outcomeText.ts';
import { runSchema } from '../../../../conformance/ui/commands/explain/runSchema.ts';
import type { CheckRun } from '../../../../conformance/report/schemas/checkReport.ts';
import { explainReportSchema } from '../../../../conformance/report/schemas/explainReport.ts';
import { reportingCommands, reportSchema } from '../../../../conformance/report/reportSchemas.ts';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-explain-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function explain(result: unknown): Promise<string> {
  const text = typeof result === 'string' ? result : JSON.stringify(result);
  writeFileSync(join(folder, 'result.json'), text);
  const outcome = await runExplain('result.json', { cwd: folder });
  const { exitCode, report } = outcome;
  expect(exitCode).toBe(0);
  explainReportSchema.parse(JSON.parse(JSON.stringify(report)));
  return outcomeText(outcome);
}

async function refusalMessage(result: unknown): Promise<string> {
  const error: unknown = await explain(result).catch((thrown: unknown) => thrown);
  if (!(error instanceof UsageError)) throw new Error(`not refused: ${String(error)}`);
  return `${error.message} (${error.next})`;
}

const violatingRun: CheckRun = {
  verdict: 'violation',
  kind: 'invariant',
  property: 'SeenOnceInv',
  message: 'Invariant SeenOnceInv is violated.',
  location: null,
  distinct: 12,
  generated: 20,
  initial: 1,
  depth: 3,
  queue: 2,
  trace: [
    { action: 'Init', state: { msgs: '{}', seen: '0' } },
    { action: 'Send', args: ['c1'], state: { msgs: '{[type |-> "m"]}', seen: '0' } },
  ],
  lasso: null,
  further: [],
  actions: [],
  neverTaken: ['Lose'],
  expressions: [],
  warnings: [],
  notes: [],
  jar: 'tla2tools.jar',
  tlc: { version: '2.18', sha256: '0', source: 'cache' },
  spec: 'my specs/Inbox.tla',
  cfg: 'Inbox.cfg',
  workers: 1,
  mode: 'check',
  exhaustive: false,
  cached: false,
  seconds: 1,
  exitCode: 12,
};

describe('bisim explain', () => {
  it('describes a counterexample: each step, its changes, and how to reproduce it', async () => {
    expect(await explain({ ...violatingRun, schema: 'bisim.check.1' })).toMatchInlineSnapshot(`
      "check: the run failed (12 states in 1 model)

      SeenOnceInv in Inbox.cfg
      SeenOnceInv does not hold: Invariant SeenOnceInv is violated.
       1. initial state
            msgs = {}
            seen = 0
       2. Send(c1)
            msgs gains [type |-> "m"]
      repeat: bisim check 'my specs/Inbox.tla' --config Inbox.cfg

      next: Correct what is reported above, and repeat that run.

      ok: this only explains a saved report of check, in which the run failed (exit 0)
      "
    `);
  });

  it('describes where a replay diverges from its model', async () => {
    const text = await explain({
      ...{ schema: 'bisim.replay.1', verdict: 'violation', reason: null, binding: 'test/b.ts' },
      ...{ subject: 'pure', model: 'M.cfg', mode: 'edges', seed: 1, shard: null, source: 'tlc' },
      ...{ cached: false, states: 5, edges: 9, replayed: 4, ignored: 0, paths: 5, steps: 4 },
      ...{ diverged: 0, actions: [], uncovered: [], failureCount: 1, seconds: 1 },
      failures: [
        {
          kind: 'missing',
          summary: 'the code refuses Accept("r1")',
          differences: [],
          text: 'path (2 steps): …',
          repeat: 'bisim replay test/b.ts --seed 1',
        },
      ],
      knownBad: [{ check: 'edges', what: 'a lost update', rejected: false }],
    });
    expect(text).toMatch(/replay: the run failed: test\/b\.ts against M\.cfg, 4 of 9 transitions/);
    expect(text).toMatch(
      /missing: the code refuses Accept[^]*path \(2 steps\)[^]*repeat: bisim replay/,
    );
    expect(text).toMatch(/next: The check edges missed an injected fault: a lost update\./);
  });

  it('describes why a recorded run was rejected', async () => {
    const event = { file: 'a.ndjson', line: 7, actions: ['Commit'], args: { rm: '"r1"' } };
    const text = await explain({
      ...{ schema: 'bisim.validate.1', verdict: 'violation', exitCode: 1, spec: 'T.tla' },
      ...{ cfg: 'T.cfg', matched: 5, events: 9, actions: [], problems: [], cached: false },
      ...{ knownBad: { rejected: 1, total: 1 }, seconds: 1, tlc: '2.18' },
      traces: [
        {
          ...{ name: 'a.ndjson', verdict: 'rejected', events: 9, matched: 5, notes: [] },
          rejection: {
            event,
            lastMatched: { ...event, line: 6, actions: ['Prepare'] },
            states: 1,
            enabled: [{ action: 'Abort', args: { rm: '"r2"' } }],
            falseGuard: { action: 'Commit', text: 'x = 1', file: 'T.tla', line: 3, column: 5 },
            differences: [{ variable: 'x', recorded: '1', expected: '2', parts: ['x[1] = 1'] }],
            fits: [],
          },
        },
      ],
    });
    expect(text).toContain('last matched: a.ndjson:6 Prepare(rm = "r1")');
    expect(text).toContain('a.ndjson:7: Commit(rm = "r1") is not a step of the spec');
    expect(text).toContain('enabled there: Abort(rm = "r2")');
    expect(text).toContain('false guard of Commit: x = 1\n  T.tla:3:5');
    expect(text).toContain('x differs\n  recorded: 1\n  the spec: 2');
    expect(text).toContain('repeat: bisim validate BINDING a.ndjson --config T.cfg');
  });

  it('describes the missing prerequisite of a command that could not run', async () => {
    const report = { schema: 'bisim.error.1', verb: 'check', verdict: 'error', exitCode: 3 };
    const text = await explain({ ...report, message: 'there is no Java', next: 'Install one.' });
    expect(text).toMatch(
      /^check: nothing was checked: a prerequisite is missing[^]*no Java[^]*next: Install/,
    );
  });

  it('reports success for a passing result', async () => {
    const text = await explain({
      ...violatingRun,
      schema: 'bisim.check.1',
      verdict: 'ok',
      trace: [],
    });
    expect(text).toMatch(/^check: the run was ok \(12 states in 1 model\)/);
    expect(text).not.toContain('repeat:');
    const exhaustiveRun = { ...violatingRun, verdict: 'ok', trace: [], exhaustive: true };
    expect(await explain({ ...exhaustiveRun, schema: 'bisim.check.1' })).toContain(
      'next: Lose is never taken in Inbox.cfg',
    );
  });

  for (const [title, result, message] of [
    ['an empty file', '', /is empty \(Pass the saved JSON/],
    ['invalid JSON', '{"a"', /is not one JSON object: /],
    ['unrelated JSON', { a: 1 }, /is not a bisim result/],
    ['null', 'null', /is not a bisim result/],
    ['a trace', { vars: [], states: [] }, /is a trace, .*\(Replay a trace: bisim replay/],
    [
      'an unknown schema',
      { schema: 'bisim.__proto__.1' },
      /unsupported schema "bisim\.__proto__\.1"/,
    ],
    [
      'a schema of a later version',
      { schema: 'bisim.check.9' },
      /not a valid bisim\.check\.9 report/,
    ],
    ['a check without its fields', { schema: 'bisim.check.1' }, /report at verdict: /],
  ] as const) {
    it(`refuses ${title}`, async () => {
      expect(await refusalMessage(result)).toMatch(message);
    });
  }

  it('refuses a missing file and a folder', async () => {
    await expect(runExplain('none.json', { cwd: folder })).rejects.toThrow(/there is no result/);
    await expect(runExplain('.', { cwd: folder })).rejects.toThrow(/a folder or device/);
  });
});

describe('bisim schema', () => {
  for (const command of reportingCommands) {
    it(`publishes the schema of ${command}, with its name and a version`, async () => {
      const { text } = await runSchema(command, false);
      const { properties } = JSON.parse(text) as { properties: { schema: { const: string } } };
      expect(properties.schema.const).toMatch(new RegExp(`^bisim\\.${command}\\.\\d+$`));
      const closed = JSON.stringify(z.toJSONSchema(await reportSchema(command)));
      expect(JSON.parse(text)).toEqual(
        JSON.parse(closed.replaceAll(',"additionalProperties":false', '')),
      );
      expect(text).not.toMatch(/"(additional|unevaluated)Properties": false/);
    });
  }

  it('defaults to the schema of verify, and can list all schemas', async () => {
    expect((await runSchema(undefined, false)).text).toContain('bisim.verify.1');
    expect((await runSchema(undefined, true)).text.split('\n')).toContain('replay');
  });

  it('refuses a name that has no schema', async () => {
    await expect(runSchema('toString', false)).rejects.toThrow(/unknown schema "toString"/);
  });
});
