/**
 * The flags of `triad dev`, which runs either a full region or, with `--test`, a minimal in-memory
 * server. Each mode loads only its own code, so that test mode starts quickly.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { controlPort } from '../services/local/devLayout.ts';
import { BadConfig } from '../services/region/regionConfig.ts';
import { allowFlags } from './allowFlags.ts';
import type { AllowFlags } from './allowFlags.ts';
import {
  waitForShutdown,
  specCheckFlagHelp,
  logLevels,
  portMax,
  parseText,
  runReportingErrors,
  parseWholeNumber,
  wholeNumberBetween,
} from './command.ts';
import { regionsFlags } from './regionsFlags.ts';
import type { RegionsFlags } from './regionsFlags.ts';

const groupsMax = 10_000;

export interface DevFlags extends AllowFlags, RegionsFlags {
  readonly data?: string;
  readonly inMemory: boolean;
  readonly groups: number;
  /** The HTTP port of the control plane. */
  readonly control: number;
  readonly port?: number;
  readonly auth: boolean;
  readonly throttle: boolean;
  readonly canaries: boolean;
  readonly record?: string;
  /**
   * Check a sample of each node's protocol steps against the TLA+ specs at run time (the node "is
   * held to" the specs).
   */
  readonly held: boolean;
  readonly inProcess: boolean;
  readonly test: boolean;
  /** The seed from which test mode derives stale reads. */
  readonly stale?: number;
  readonly sharedDb: boolean;
  readonly host?: string;
  readonly allowRemote: boolean;
}

async function runDev(flags: DevFlags): Promise<void> {
  if (flags.test || flags.stale !== undefined)
    return (await import('./devTest.ts')).runTestMode(flags, waitForShutdown());
  if (flags.host !== undefined || flags.allowRemote)
    throw new BadConfig(
      '--host and --allow-remote require --test. To serve other machines from a full region, run triad endpoint.',
    );
  if (flags.port === 0) throw new BadConfig('--port 0 (any free port) requires --test.');
  return (await import('./devCluster.ts')).runCluster(flags, waitForShutdown());
}

export const devCommand = buildCommand<DevFlags, [], CommandContext>({
  docs: {
    brief: 'Run a complete region of three zones on this machine',
    fullDescription:
      'Starts a storage node in each of three zones, a node for log replicas in a fourth, and a ' +
      'control plane, as separate processes on 127.0.0.1. Add --port to serve the DynamoDB API. Ctrl-C ' +
      'stops everything. If the data folder already contains a region, it restarts with the ' +
      'groups, ports and archive in its region.json. Logs go to stderr as JSON lines; ' +
      `TRIAD_LOG sets the level: ${logLevels.join(', ')}.\n\n` +
      'With --test it replaces DynamoDB Local instead: one process, in memory, with no control plane, so ' +
      '--groups, --control and --auth have no effect.',
  },
  parameters: {
    flags: {
      data: {
        kind: 'parsed',
        placeholder: 'DIR',
        parse: parseText,
        brief: 'Folder for persistent data (default: a temporary folder, deleted on exit)',
        optional: true,
      },
      inMemory: {
        kind: 'boolean',
        brief: 'Keep data in memory only, so it is lost on exit (new regions only)',
        default: false,
      },
      groups: {
        kind: 'parsed',
        placeholder: 'N',
        parse: wholeNumberBetween(1, groupsMax),
        brief:
          'Number of initial Paxos replication groups; tables add their own (new regions only)',
        default: '8',
      },
      control: {
        kind: 'parsed',
        placeholder: 'PORT',
        parse: wholeNumberBetween(1, portMax),
        brief: 'HTTP port of the control plane and its dashboard (new regions only)',
        default: String(controlPort),
      },
      port: {
        kind: 'parsed',
        placeholder: 'PORT',
        parse: wholeNumberBetween(0, portMax),
        brief:
          'Serve the DynamoDB API on this port (default: none; with --test 8000, and 0 picks a free one)',
        optional: true,
      },
      test: {
        kind: 'boolean',
        brief:
          'Serve a test suite: in memory, any credentials, and tables, indexes and reads up to date at once',
        default: false,
      },
      stale: {
        kind: 'parsed',
        parse: parseWholeNumber,
        placeholder: 'SEED',
        brief:
          'Like --test, but eventually consistent reads and indexes lag, reproducibly for this seed',
        optional: true,
      },
      sharedDb: {
        kind: 'boolean',
        brief: 'With --test, show clients of all regions the same tables, as a full region does',
        default: false,
      },
      host: {
        kind: 'parsed',
        placeholder: 'HOST',
        parse: parseText,
        brief: 'Address for --test to listen on (default: 127.0.0.1)',
        optional: true,
      },
      allowRemote: {
        kind: 'boolean',
        brief: 'Permit a non-loopback --host, without authentication or encryption',
        default: false,
      },
      ...allowFlags,
      auth: {
        kind: 'boolean',
        brief: 'Require requests to be signed with access key "local" and secret "local"',
        default: true,
      },
      throttle: {
        kind: 'boolean',
        brief: "Throttle requests that exceed a table's capacity, as DynamoDB does",
        default: false,
      },
      canaries: {
        kind: 'boolean',
        brief:
          'Run an availability probe in each zone, using the table triad-canary (requires --port)',
        default: false,
      },
      ...regionsFlags,
      record: {
        kind: 'parsed',
        placeholder: 'DIR',
        parse: parseText,
        brief: "Record every node's protocol steps in this folder, for triad validate",
        optional: true,
      },
      held: { kind: 'boolean', brief: specCheckFlagHelp, default: false },
      inProcess: {
        kind: 'boolean',
        brief: 'Run all components in one process, for debugging',
        default: false,
      },
    },
  },
  func: (flags: DevFlags) => runReportingErrors('dev', () => runDev(flags)),
});
