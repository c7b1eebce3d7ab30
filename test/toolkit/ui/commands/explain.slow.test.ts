/** Tests the JSON of `bisim explain` and `bisim schema`. The transcripts of `utilities` have their text. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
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
