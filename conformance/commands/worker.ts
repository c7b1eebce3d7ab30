/** `bisim worker HOST` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { WorkerFlags } from './check/workerVerb.ts';
import {
  jarFlags,
  parseWorkers,
  plainText,
  timeoutFlag,
  tlcFlags,
  wholeNumber,
} from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & WorkerFlags;

export const workerCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Join a distributed model-checking run as a worker',
    fullDescription:
      'Connects to bisim check --distributed on HOST, receives the spec from it, and ' +
      'explores states until the run ends. The machines must be able to reach each other on' +
      ' all ports. TLC uses Java RMI without encryption or authentication, so use trusted ' +
      'networks only.\n\n' +
      'Example: bisim worker build-3 --workers 8',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        { parse: plainText, brief: 'Host name or address of the coordinator', placeholder: 'HOST' },
      ],
    },
    flags: {
      ...commandFlags,
      workers: {
        kind: 'parsed',
        parse: parseWorkers,
        brief: 'Number of worker threads, or auto (default: one per CPU core)',
        optional: true,
      },
      port: {
        kind: 'parsed',
        parse: wholeNumber(1, 65_535),
        brief: 'TCP port of the coordinator on HOST (default: 10997)',
        optional: true,
      },
      timeout: timeoutFlag(86_400),
      memory: tlcFlags.memory,
      ...jarFlags,
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { workerVerb } = await import('./check/workerVerb.ts');
    return (flags: Flags, host: string) =>
      runCommand('worker', flags, (context) => workerVerb(host, flags, context));
  },
});
