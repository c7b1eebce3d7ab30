/** Tests the JSON of `bisim explain` and `bisim schema`. The transcripts of `utilities` have their text. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { runExplain } from '../../../../conformance/ui/commands/explain/runExplain.ts';
import { runSchema } from '../../../../conformance/ui/commands/explain/runSchema.ts';
import { explainReportSchema } from '../../../../conformance/results/schemas/explainReport.ts';
import { reportingCommands, reportSchema } from '../../../../conformance/results/reportSchemas.ts';
import { casesFolder } from '../../transcripts/runner/inputs.ts';

describe('bisim explain', () => {
  const cwd = join(casesFolder, 'utilities/explain');
  const savedReports = readdirSync(cwd).filter((name) => name.endsWith('.json'));

  it.each(savedReports)('describes %s in a report that fits its schema', async (name) => {
    const { report } = await runExplain(name, { cwd });
    expect(explainReportSchema.safeParse(JSON.parse(JSON.stringify(report))).error).toBeUndefined();
  });

  it.each([
    ['check.json', 'Inbox', "bisim check 'my specs/Inbox.tla' --config Inbox.cfg"],
    ['validate.json', 'a.ndjson', 'bisim validate BINDING a.ndjson --config T.cfg'],
  ])('gives a command for a problem of %s that has none', async (name, subject, repeat) => {
    const folder = mkdtempSync(join(tmpdir(), 'bisim-explain-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const saved = JSON.parse(readFileSync(join(cwd, name), 'utf8')) as object;
    const problem = { kind: 'invariant', severity: 'error', subject, places: [] };
    const problemDetails = [{ ...problem, summary: 'it fails', text: 'it fails' }];
    writeFileSync(join(folder, name), JSON.stringify({ ...saved, problemDetails }));
    const { report } = await runExplain(name, { cwd: folder });
    expect(report).toMatchObject({ findings: [{ repeat }] });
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
});
