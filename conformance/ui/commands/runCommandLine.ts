/** Parses and runs one command line. */
import {
  ArgumentScannerError,
  buildApplication,
  buildRouteMap,
  FlagNotFoundError,
  formatMessageForArgumentScannerError,
  run,
  text_en,
  version,
  type ApplicationText,
  type CommandContext,
  type StricliIntegration,
  type StricliProcess,
} from '@stricli/core';
import { markBindingsAsIdle } from '../../base/runtime/storeScopes.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import { lastLine } from '../../report/text/outcomeText.ts';
import { usesColour } from '../../report/text/progress.ts';
import type { CliContext, Startup } from './command.ts';
import { flagName } from './flagName.ts';
import { subcommandsFor } from './subcommands.ts';

/** Flags that are suggested for a word of similar meaning, and not only for one of similar spelling. */
const synonyms = new Map([
  ['parallel', 'workers'],
  ['limit', 'timeout'],
  ['second-opinion', 'checker'],
  ['no-second-opinion', 'checker'],
]);

/** Messages for a command line that cannot be parsed. Each gives the next step, and none a stack trace. */
const commandText = (helpAdvice: string, flags: object): ApplicationText => ({
  ...text_en,
  noCommandRegisteredForInput: (input) =>
    formatUsageError(
      text_en.noCommandRegisteredForInput(input).replace('No command', 'no subcommand'),
      helpAdvice,
    ),
  exceptionWhileParsingArguments: (exception) => {
    if (!(exception instanceof ArgumentScannerError))
      return formatUsageError(messageOf(exception), helpAdvice);
    let advice = helpAdvice;
    const text = formatMessageForArgumentScannerError(exception, {
      // Stricli suggests the keys of the table, such as `saveTest`.
      FlagNotFoundError: ({ input, corrections, aliasName }) => {
        const synonym = synonyms.get(input);
        const keys = synonym !== undefined && synonym in flags ? [synonym] : corrections;
        const bareNames = keys.map((key) => flagName(key).slice('--'.length));
        return new FlagNotFoundError(input, bareNames, aliasName).message;
      },
      // A value of similar spelling, such as first for fast, may select other checks than were meant.
      EnumValidationError: ({ input, values }) =>
        `Expected "${input}" to be one of (${values.join('|')})`,
      ArgumentParseError: ({ externalFlagNameOrPlaceholder: name, input, exception: cause }) => {
        advice = adviceOf(cause) ?? helpAdvice;
        return `--${name} ${input}: ${messageOf(cause)}`.replace(/^--(?=[A-Z])/, '');
      },
    });
    return formatUsageError(text, advice);
  },
  exceptionWhileLoadingCommandFunction: (exception) =>
    formatUsageError(`cannot load this subcommand: ${messageOf(exception)}`, 'Reinstall bisim.'),
  exceptionWhileRunningCommand: (exception) => formatUsageError(messageOf(exception), helpAdvice),
  commandErrorResult: (error) => formatUsageError(messageOf(error), helpAdvice),
});

function formatUsageError(message: string, advice: string): string {
  return `bisim: ${message}\nnext: ${advice}`;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function adviceOf(error: unknown): string | undefined {
  const { next: advice } = error as { next?: unknown };
  return typeof advice === 'string' ? advice : undefined;
}

// Rarely used modules are loaded on demand, because each file adds nearly a millisecond to a cold start.
const getCurrentVersion = async (): Promise<string> =>
  (await import('../../base/installation/packageVersion.ts')).packageVersion();

async function isCompletionRequest(word = ''): Promise<boolean> {
  return (
    word.startsWith('__') && word === (await import('./completionScript.ts')).completionKeyword
  );
}

/** A reader such as `head` may close the pipe early, which must not change the exit code. */
function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
}

/** Replaces Stricli's help, whose usage lines list every flag. */
const helpFlag = (
  extent: 'common' | 'all',
): NonNullable<StricliIntegration<CommandContext>['flag']> => ({
  brief: 'Print help',
  global: true,
  complete: true,
  async run(_application, { result }) {
    const { formatHelp } = await import('./help/formatHelp.ts');
    const { programHelp } = await import('./help/programHelp.ts');
    this.process.stdout.write(formatHelp(programHelp, result, extent));
  },
});

export async function runCommandLine(args: readonly string[], startup?: Startup): Promise<void> {
  markBindingsAsIdle();
  const [name = ''] = args;
  const routes = await subcommandsFor(name);
  const subcommand = Object.hasOwn(routes, name) ? routes[name] : undefined;
  const command = subcommand ? `bisim ${name}` : 'bisim';
  const flags = subcommand?.parameters.flags ?? {};
  const application = buildApplication<CliContext>(
    buildRouteMap({
      routes,
      docs: { brief: 'Bisim checks code against TLA+ specifications. Start with bisim init' },
    }),
    {
      name: 'bisim',
      scanner: { caseStyle: 'allow-kebab-for-camel', allowArgumentEscapeSequence: true },
      documentation: {
        caseStyle: 'convert-camel-to-kebab',
        disableAnsiColor: process.env['NO_COLOR'] !== undefined,
      },
      localization: { text: commandText(`Run ${command} --help for usage.`, flags) },
    },
    {
      help: { flag: { ...helpFlag('common'), aliases: ['h'], defaultForRouteMap: true } },
      helpAll: { flag: { ...helpFlag('all'), aliases: ['H'] } },
      version: version({ brief: 'Print the version', info: { getCurrentVersion } }),
    },
  );
  const { stdout, stderr, env } = process;
  for (const stream of [stdout, stderr])
    stream.off('error', ignoreClosedPipe).on('error', ignoreClosedPipe);
  const stricliProcess: StricliProcess = { stdout, stderr, env };
  if (await isCompletionRequest(args[0])) {
    const { listCompletions } = await import('./completion.ts');
    stdout.write(await listCompletions(application, args.slice(1)));
  } else {
    await run(application, args, { process: stricliProcess, startup, args });
  }
  // Stricli uses negative exit codes for an unknown command or flag. Report those as usage errors.
  if (!stricliProcess.exitCode) return;
  process.exitCode = exitCodes.usage;
  const hasColour = usesColour({ sink: stderr, environment: env });
  stderr.write(`\n${lastLine(exitCodes.usage, `${command} did not start`, { hasColour })}`);
}
