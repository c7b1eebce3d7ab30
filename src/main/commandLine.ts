/**
 * The `triad` command line, which runs a whole region on this machine, runs one process of a
 * region, or inspects a region.
 *
 * Exit codes: 0 success, 1 failure or a difference found, 2 usage error, 3 incomplete comparison, 5
 * a node's disk has failed and must not be trusted again, 130 interrupted.
 */
import { buildApplication, buildRouteMap, run, version } from '@stricli/core';
import type { Command, CommandContext, StricliIntegration, StricliProcess } from '@stricli/core';
import { program as thisProgram } from '../services/region/formats.ts';

type Routes = Record<string, Command<CommandContext>>;

const commands: Readonly<Record<string, () => Promise<Routes[string]>>> = {
  dev: async () => (await import('./devCommand.ts')).devCommand,
  node: async () => (await import('./nodeCommand.ts')).nodeCommand,
  control: async () => (await import('./controlCommand.ts')).controlCommand,
  metadata: async () => (await import('./metadataCommand.ts')).metadataCommand,
  endpoint: async () => (await import('./endpointCommand.ts')).endpointCommand,
  canary: async () => (await import('./canaryCommand.ts')).canaryCommand,
  status: async () => (await import('./statusCommand.ts')).statusCommand,
  top: async () => (await import('./topCommand.ts')).topCommand,
  insights: async () => (await import('./insightsCommand.ts')).insightsCommand,
  page: async () => (await import('./pageCommand.ts')).pageCommand,
  scrub: async () => (await import('./scrubCommand.ts')).scrubCommand,
  validate: async () => (await import('./validateCommand.ts')).validateCommand,
  backup: async () => (await import('./backupCommands.ts')).backupCommand,
  restore: async () => (await import('./backupCommands.ts')).restoreCommand,
  recover: async () => (await import('./recoverCommand.ts')).recoverCommand,
  split: async () => (await import('./splitCommand.ts')).splitCommand,
  keys: async () => (await import('./keysCommand.ts')).keysCommand,
  upgrade: async () => (await import('./upgradeCommand.ts')).upgradeCommand,
  gameday: async () => (await import('./gamedayCommand.ts')).gamedayCommand,
};

/**
 * Loads only the named command, so that a restarting node does not load the endpoint's code. If no
 * command matches, loads all of them for the help text.
 */
export async function loadRoutes(commandName: string | undefined): Promise<Routes> {
  const allCommands = Object.entries(commands);
  const matchingCommands = allCommands.filter(([name]) => name === commandName);
  const routes: Routes = {};
  for (const [name, load] of matchingCommands.length > 0 ? matchingCommands : allCommands)
    routes[name] = await load();
  return routes;
}

/** Replaces Stricli's help, whose usage lines list every flag. */
const helpFlag = (
  extent: 'common' | 'all',
): NonNullable<StricliIntegration<CommandContext>['flag']> => ({
  brief: 'Print help',
  global: true,
  async run(_application, { result }) {
    const { formatHelp } = await import('bisim/internal/help');
    const { programHelp } = await import('./programHelp.ts');
    this.process.stdout.write(formatHelp(programHelp, result, extent));
  },
});

export async function runCommandLine(args: readonly string[]): Promise<void> {
  const application = buildApplication(
    buildRouteMap({
      routes: await loadRoutes(args[0]),
      docs: {
        brief: 'triad is a DynamoDB-compatible database on Paxos. Start with triad dev',
      },
    }),
    {
      name: 'triad',
      scanner: { caseStyle: 'allow-kebab-for-camel' },
      documentation: { caseStyle: 'convert-camel-to-kebab' },
    },
    {
      help: { flag: { ...helpFlag('common'), aliases: ['h'], defaultForRouteMap: true } },
      helpAll: { flag: { ...helpFlag('all'), aliases: ['H'] } },
      version: version({
        brief: 'Print the version',
        info: { currentVersion: thisProgram.version },
      }),
    },
  );

  const { stdout, stderr, env } = process;
  const cliProcess: StricliProcess = { stdout, stderr, env };
  await run(application, args, { process: cliProcess });
  // Stricli reports an unknown command or flag with its own negative codes. Those are usage errors.
  if (typeof cliProcess.exitCode === 'number' && cliProcess.exitCode !== 0) process.exitCode = 2;
}
