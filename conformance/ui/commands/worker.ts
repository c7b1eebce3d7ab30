/** Defines the flags and help of `bisim worker`. */
import { defaultLimits } from '../../base/limits/limits.ts';
import { defineCommand } from './command.ts';
import {
  argument,
  integer,
  jarFlags,
  parseWorkers,
  parsed,
  timeoutFlag,
  tlcFlags,
  type FlagsOf,
} from './options.ts';

const flags = {
  workers: parsed(
    'N',
    parseWorkers,
    'Number of worker threads, or auto (default: one per CPU core)',
  ),
  port: integer(1, 65_535, 'TCP port of the coordinator on HOST (default: 10997)'),
  timeout: timeoutFlag(defaultLimits.searchTimeoutMs),
  memory: tlcFlags.memory,
  ...jarFlags,
} as const;

export type WorkerFlags = FlagsOf<typeof flags>;

export const workerCommand = defineCommand({
  name: 'worker',
  brief: 'Join a distributed model check as a worker',
  fullDescription:
    'Connects to bisim check --distributed on HOST, receives the spec from it, and ' +
    'explores states until the run ends. The machines must be able to reach each other on' +
    ' all ports. TLC uses Java RMI without encryption or authentication, so use trusted ' +
    'networks only.',
  positional: argument(
    'HOST',
    'The machine that runs bisim check --distributed. Use a trusted network: there is no authentication',
  ),
  flags,
  load: async () => {
    const { runWorker } = await import('./check/runWorker.ts');
    return (flagValues, context, host) => runWorker(host, flagValues, context);
  },
});
