/** `bisim doctor` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { jarFlags } from './tlcFlags.ts';
import { runCommand, commandFlags, type CommandFlags } from './command.ts';

interface Flags extends CommandFlags {
  readonly offline: boolean;
  readonly config?: string;
  readonly jar?: string;
}

const text = (input: string): string => input;

export const doctorCommand = buildCommand<Flags, [], CommandContext>({
  docs: {
    brief: 'Diagnose problems with the installation and the project',
    fullDescription:
      'Checks Node, Java, the TLC jar (downloading it if needed), writable directories, the' +
      ' project configuration, the specs and the generated types, and suggests a fix for ' +
      'each problem. Exit codes: 1 generated types are out of date, 2 the project is ' +
      'invalid, 3 a prerequisite is missing.\n\n' +
      'Example: bisim doctor --offline',
  },
  parameters: {
    flags: {
      ...commandFlags,
      offline: {
        kind: 'boolean',
        brief: 'Do not download the TLC jar if it is missing',
        default: false,
      },
      config: {
        kind: 'parsed',
        parse: text,
        brief: 'Project configuration file (default: bisim.config.ts)',
        optional: true,
      },
      ...jarFlags,
    },
  },
  loader: async () => {
    const { doctor } = await import('./doctor/doctor.ts');
    return (flags: Flags) =>
      runCommand('doctor', flags, (context) => doctor({ ...context, ...flags }));
  },
});
