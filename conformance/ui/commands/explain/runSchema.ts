/** Implements `bisim schema`, which prints the JSON Schema of a subcommand's --json output. */
import { z } from 'zod';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import {
  isReportingCommand,
  reportingCommands,
  reportSchema,
} from '../../../results/reportSchemas.ts';
import { UsageError } from '../../../base/errors/usageError.ts';

/** A later release may add fields to a report without changing the id of its schema. */
function allowNewFields({ jsonSchema }: { jsonSchema: z.core.JSONSchema.BaseSchema }): void {
  if (jsonSchema.additionalProperties === false) delete jsonSchema.additionalProperties;
}

export async function runSchema(commandName = 'verify', list: boolean): Promise<Outcome> {
  if (list) {
    // Reports call a subcommand a verb.
    const report = { schema: 'bisim.schema.1', verdict: 'ok', verbs: reportingCommands } as const;
    return { exitCode: exitCodes.ok, report, text: `${reportingCommands.join('\n')}\n`, cases: [] };
  }
  if (!isReportingCommand(commandName)) {
    throw new UsageError(
      'no-schema',
      `unknown schema ${JSON.stringify(commandName)}`,
      `Use one of ${reportingCommands.join(', ')}.`,
    );
  }
  const jsonSchema = z.toJSONSchema(await reportSchema(commandName), { override: allowNewFields });
  const report = {
    schema: 'bisim.schema.1',
    verdict: 'ok',
    verb: commandName,
    jsonSchema,
  } as const;
  const text = `${JSON.stringify(jsonSchema, null, 2)}\n`;
  return { exitCode: exitCodes.ok, report, text, cases: [] };
}
