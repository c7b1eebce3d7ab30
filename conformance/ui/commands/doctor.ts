/** Defines the flags and help of `bisim doctor`. */
import { defineCommand } from './command.ts';
import { jarFlags, projectConfig, toggle } from './options.ts';

const flags = {
  offline: toggle('Do not download Java or the TLC jar if it is missing', false),
  config: projectConfig,
  ...jarFlags,
} as const;

export const doctorCommand = defineCommand({
  name: 'doctor',
  brief: 'Diagnose problems with the installation and the project',
  fullDescription:
    'Checks Node, Java and the TLC jar (downloading the last two if needed; BISIM_JRE=off ' +
    'declines Java), writable directories, the' +
    ' project configuration, the specs and the generated types, and suggests a fix for ' +
    'each problem. Exit codes: 1 generated types are out of date, 2 the project is ' +
    'invalid, 3 a prerequisite is missing.',
  flags,
  load: async () => {
    const { doctor } = await import('./doctor/doctor.ts');
    return (flagValues, context) => doctor({ ...context, ...flagValues });
  },
});
