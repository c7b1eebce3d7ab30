/** Builds the command that repeats a saved run, for the reports that do not contain one. */
import { shellWord } from '../../../base/text/shellWord.ts';
import type { ReportingCommand } from '../../../results/reportSchemas.ts';
import type { CheckReport, CheckRun } from '../../../results/schemas/checkReport.ts';
import type { SimulateReport } from '../../../results/schemas/simulateReport.ts';
import type { ValidateReport } from '../../../results/schemas/validateReport.ts';
import { modelArguments } from '../../../project/config/flagModel/modelFlags.ts';

/** `subject` is that of a problem: its model, or its trace. */
export function repeatOf(
  commandName: ReportingCommand,
  report: object,
  subject?: string,
): string | undefined {
  const flags = (report as Pick<CheckReport, 'flagModels'>).flagModels?.[0]?.flags;
  switch (commandName) {
    case 'check': {
      const run = runOf(report as CheckReport, subject);
      return run && checkCommand(run);
    }
    case 'simulate': {
      const { spec, cfg, seed } = report as SimulateReport;
      return repeatCommand('simulate', spec, [
        ...modelArguments(cfg, flags),
        '--seed',
        String(seed),
      ]);
    }
    case 'validate': {
      const { traces, cfg } = report as ValidateReport;
      const trace = traces.find(({ name }) => name === subject);
      return (
        trace && repeatCommand('validate', 'BINDING', [trace.name, ...modelArguments(cfg, flags)])
      );
    }
    case 'doctor':
      return 'bisim doctor';
    default:
      return undefined;
  }
}

function runOf(report: CheckReport, subject: string | undefined): CheckRun | undefined {
  if (report.runs === undefined) return report;
  return report.runs.find(
    ({ verdict, claims = [] }) => verdict !== 'ok' && claims[0]?.subject === subject,
  );
}

function checkCommand({ spec, cfg, modelFlags }: CheckRun): string {
  return repeatCommand('check', spec, modelArguments(cfg, modelFlags));
}

function repeatCommand(commandName: string, subject: string, rest: readonly string[]): string {
  // A path that begins with a dash would be parsed as a flag.
  const safeSubject = subject.startsWith('-') ? `./${subject}` : subject;
  return ['bisim', commandName, safeSubject, ...rest].map(shellWord).join(' ');
}
