/** Generates the parts of commands.md that `--help-all` prints too. */
import {
  describeCommand,
  type CommandDescription,
  type HelpRow,
} from '../../../conformance/ui/commands/help/formatHelp.ts';
import { programHelp } from '../../../conformance/ui/commands/help/programHelp.ts';
import { subcommandsFor } from '../../../conformance/ui/commands/subcommands.ts';
import { bullets, code, prose, type Regions } from './markdown.ts';

/** A flag that has the same help in this many commands is described once. */
const sharingCommandsMin = 2;

const flagsOf = (command: CommandDescription): HelpRow[] => [
  ...command.commonFlags,
  ...command.otherFlags,
];

const nameOf = ([term]: HelpRow): string => term.split(/[ ,]/)[0]!;

const isSame = (a: HelpRow, b: HelpRow): boolean => a[0] === b[0] && a[1] === b[1];

const flagList = (rows: readonly HelpRow[]): string =>
  bullets(rows.map(([term, text]) => `${code(term)}: ${prose(text)}.`));

const closingDefault = / \(default: [^();]*\)$/;

const withoutDefault = ([term, text]: HelpRow): HelpRow => [term, text.replace(closingDefault, '')];

/** Names a shared flag, with its default if this command has another. Undefined for any other flag. */
function mentionOf(row: HelpRow, shared: readonly HelpRow[]): string | undefined {
  const name = code(nameOf(row));
  if (shared.some((other) => isSame(row, other))) return name;
  const [ownDefault] = closingDefault.exec(row[1]) ?? [];
  const hasSharedMeaning = shared.some((other) =>
    isSame(withoutDefault(row), withoutDefault(other)),
  );
  return ownDefault !== undefined && hasSharedMeaning ? name + prose(ownDefault) : undefined;
}

/** The names of the flags that every command with flags has. */
function universalFlags(commands: readonly CommandDescription[]): string[] {
  return commands
    .map((command) => new Set(flagsOf(command).map(nameOf)))
    .filter((names) => names.size > 0)
    .reduce((common, names) => common.intersection(names))
    .values()
    .toArray()
    .sort();
}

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

/** A command with a page of its own links to that page, in place of its examples. */
function commandSection(
  command: CommandDescription,
  shared: readonly HelpRow[],
  universal: readonly string[],
): string[] {
  const { name, examples, usage, paragraphs } = command;
  const ownFlags = flagsOf(command).filter((row) => mentionOf(row, shared) === undefined);
  const ownRows = [...command.arguments, ...ownFlags];
  const mentions = flagsOf(command)
    .filter((row) => !universal.includes(nameOf(row)))
    .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
    .flatMap((row) => mentionOf(row, shared) ?? []);
  const page = command.page.replace('docs/bisim/', '../').replace('../reference/', '');
  const hasOwnPage = page !== 'commands.md';
  const pointer = hasOwnPage ? ` See [${page.replace('../', '')}](${page}).` : '';
  const exampleLines = examples.flatMap(([purpose, line]) => [`# ${purpose}`, line]);
  return [
    `## ${name}`,
    ...paragraphs.map(prose),
    ...(hasOwnPage ? [] : [['```sh', ...exampleLines, '```'].join('\n')]),
    `Usage: ${usage.map((form) => code(`${name} ${form}`)).join(' or ')}.${pointer}`,
    ...(ownRows.length === 0 ? [] : [flagList(ownRows)]),
    ...(mentions.length === 0 ? [] : [`[Shared flags](#shared-flags): ${mentions.join(', ')}.`]),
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
  const universal = universalFlags(commands);
  const link = (name: string): string => `[${code(name)}](#bisim-${name})`;
  return {
    index: bullets(groups.map(({ title, names }) => `${title}: ${names.map(link).join(', ')}`)),
    commands: commands
      .flatMap((command) => commandSection(command, shared, universal))
      .join('\n\n'),
    'shared flags': [
      `Every command that has flags takes ${new Intl.ListFormat('en-GB').format(universal.map(code))}. Each command names the others that it takes.`,
      flagList(shared),
    ].join('\n\n'),
  };
}
