/** Generates the parts of commands.md that `--help-all` prints too. */
import {
  describeCommand,
  type CommandDescription,
  type HelpRow,
} from '../../../conformance/ui/commands/help/formatHelp.ts';
import { programHelp } from '../../../conformance/ui/commands/help/programHelp.ts';
import { subcommandsFor } from '../../../conformance/ui/commands/subcommands.ts';
import { code, prose, table, type Regions } from './markdown.ts';

/** A flag that has the same help in this many commands is described once. */
const sharingCommandsMin = 3;

const flagsOf = (command: CommandDescription): HelpRow[] => [
  ...command.commonFlags,
  ...command.otherFlags,
];

const nameOf = ([term]: HelpRow): string => term.split(/[ ,]/)[0]!;

const isSame = (a: HelpRow, b: HelpRow): boolean => a[0] === b[0] && a[1] === b[1];

const flagTable = (heading: string, rows: readonly HelpRow[]): string =>
  table(
    [heading, 'Meaning'],
    rows.map(([term, text]) => [code(term), prose(text)]),
  );

/** Of the versions of a flag's help, only the most frequent is shared. */
function sharedFlags(commands: readonly CommandDescription[]): HelpRow[] {
  const rows = commands.flatMap(flagsOf);
  const countOf = (row: HelpRow): number => rows.filter((other) => isSame(row, other)).length;
  const frequent = rows
    .filter((row) => countOf(row) >= sharingCommandsMin)
    .sort((a, b) => countOf(b) - countOf(a));
  const names = [...new Set(frequent.map(nameOf))].sort();
  return names.map((name) => frequent.find((row) => nameOf(row) === name)!);
}

function commandSection(command: CommandDescription, shared: readonly HelpRow[]): string[] {
  const { name, examples, usage, paragraphs } = command;
  const isShared = (row: HelpRow): boolean => shared.some((other) => isSame(row, other));
  const ownRows = [...command.arguments, ...flagsOf(command).filter((row) => !isShared(row))];
  const sharedNames = flagsOf(command).filter(isShared).map(nameOf).sort().map(code);
  const page = command.page.replace('docs/bisim/', '../').replace('../reference/', '');
  const pointer = page === 'commands.md' ? '' : ` See [${page.replace('../', '')}](${page}).`;
  return [
    `## ${name}`,
    ['```sh', ...examples.flatMap(([purpose, line]) => [`# ${purpose}`, line]), '```'].join('\n'),
    ...paragraphs.map(prose),
    `Usage: ${usage.map((form) => code(`${name} ${form}`)).join(' or ')}.${pointer}`,
    ...(ownRows.length === 0 ? [] : [flagTable('Argument or flag', ownRows)]),
    ...(sharedNames.length === 0
      ? []
      : [`[Shared flags](#shared-flags): ${sharedNames.join(', ')}.`]),
  ];
}

export async function commandRegions(): Promise<Regions> {
  const routes = await subcommandsFor(undefined);
  const groups = Object.entries(programHelp.groups).map(([title, group]) => ({
    title,
    names: Object.keys(group),
  }));
  const commands = groups
    .flatMap(({ names }) => names)
    .map((name) => describeCommand(programHelp, name, routes[name]!));
  const shared = sharedFlags(commands);
  const link = (name: string): string => `[${code(name)}](#bisim-${name})`;
  return {
    index: table(
      ['For', 'Commands'],
      groups.map(({ title, names }) => [title, names.map(link).join(', ')]),
    ),
    commands: commands.flatMap((command) => commandSection(command, shared)).join('\n\n'),
    'shared flags': flagTable('Flag', shared),
  };
}
