/** `triad validate` checks a region's recorded traces against the TLA+ spec. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { BadConfig } from '../services/region/regionConfig.ts';
import { parseText, runReportingErrors, wholeNumberBetween } from './command.ts';

interface ValidateFlags {
  readonly json: boolean;
  readonly timeout: number;
}

async function validate({ json, timeout }: ValidateFlags, folder: string): Promise<void> {
  const { BadRecordings, validateRegion, ValidatorUnavailable } =
    await import('../recorded/validateRegion.ts');
  const { regionReportText } = await import('../recorded/regionReport.ts');
  const abortController = new AbortController();
  const { signal } = abortController;
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => abortController.abort());
  try {
    const { report, details } = await validateRegion(folder, { signal, timeoutSeconds: timeout });
    const summary = `${details}${details === '' ? '' : '\n'}${regionReportText(report)}`;
    process.stdout.write(json ? `${JSON.stringify(report)}\n` : summary);
    process.exitCode = report.exitCode;
  } catch (error) {
    if (signal.aborted) process.exitCode = 130;
    else if (error instanceof BadRecordings) throw new BadConfig(error.message, { cause: error });
    else if (error instanceof ValidatorUnavailable) {
      process.stderr.write(`triad validate: ${error.message}\n`);
      process.exitCode = 3;
    } else throw error;
  }
}

export const validateCommand = buildCommand<ValidateFlags, [string], CommandContext>({
  docs: {
    brief: "Check a region's recorded steps against its TLA+ spec",
    fullDescription:
      'Validates the traces written by triad dev --record: every protocol step, read, condition ' +
      'and reply of each group, across failovers, transactions and splits. The report lists what ' +
      "was not checked. Requires Java. Each group's trace, translated to the spec's values, is " +
      'saved next to the recordings. Exit codes: 0 ok, 1 failed, 2 unusable recordings, ' +
      '3 environment problem, 4 some group was not fully checked, 130 interrupted.',
  },
  parameters: {
    flags: {
      json: { kind: 'boolean', brief: 'Print the result as one JSON object', default: false },
      timeout: {
        kind: 'parsed',
        placeholder: 'SECONDS',
        parse: wholeNumberBetween(1, 86_400),
        brief: 'Seconds after which unfinished groups are reported as not fully checked',
        default: '600',
      },
    },
    positional: {
      kind: 'tuple',
      parameters: [
        {
          parse: parseText,
          brief: 'Folder that contains the .ndjson recordings',
          placeholder: 'DIR',
        },
      ],
    },
  },
  func: (flags: ValidateFlags, folder: string) =>
    runReportingErrors('validate', () => validate(flags, folder)),
});
