/**
 * Formats the help of a program and of its commands, from their Stricli definitions.
 *
 * triad may import the toolkit only through the package's exports, so this file is exported as
 * `bisim/internal/help`. That entry is not part of the public API.
 */
import { wrapWords } from '../../../base/text/wrapWords.ts';
import { flagName } from '../flagName.ts';

/** What a command's help needs beyond its Stricli definition. */
export interface CommandHelp {
  /** The forms of the command line after the command's name, if its parameters do not imply them. */
  readonly usage?: readonly string[];
  readonly examples: readonly [Example, Example];
  /** The keys of the flags that `--help` lists. `--help-all` lists them first. */
  readonly common: readonly string[];
  /** The page of the manual, relative to the package. */
  readonly page: string;
}

type Example = readonly [purpose: string, commandLine: string];

export interface ProgramHelp {
  readonly name: string;
  /** The commands by the title of their group, in the order of the overview. */
  readonly groups: Readonly<Record<string, Readonly<Record<string, CommandHelp>>>>;
  /** The last line of the overview. */
  readonly footer: string;
}

/** The parts of Stricli's definitions that the help reads. */
interface Flag {
  readonly kind: string;
  readonly brief: string;
  readonly details?: string;
  readonly placeholder?: string;
  readonly values?: readonly string[];
  readonly default?: string | boolean;
  readonly optional?: boolean;
  readonly variadic?: boolean | string;
  readonly inferEmpty?: boolean;
  readonly withNegated?: boolean;
}

type Argument = Pick<Flag, 'brief' | 'placeholder' | 'optional'>;

interface Command {
  readonly brief: string;
  readonly fullDescription: string | undefined;
  readonly parameters: {
    readonly flags?: Readonly<Record<string, Flag>>;
    readonly positional?:
      | { readonly kind: 'tuple'; readonly parameters: readonly Argument[] }
      | { readonly kind: 'array'; readonly parameter: Argument };
  };
}

interface RouteMap {
  readonly brief: string;
  getRoutingTargetForInput(name: string): { readonly brief: string } | undefined;
}

export type HelpRow = readonly [term: string, text: string];

const lineWidth = 80;
const textColumn = 24;

/** Formats the help of the target that Stricli found. `prefix` holds the words that led to it. */
export function formatHelp(
  program: ProgramHelp,
  { target, prefix }: { readonly target: object; readonly prefix: readonly string[] },
  extent: 'common' | 'all',
): string {
  const [, name] = prefix;
  const lines =
    name === undefined
      ? overview(program, target as RouteMap)
      : commandHelp(describeCommand(program, name, target), extent);
  return `${lines.join('\n')}\n`;
}

/** The overview omits its blank line if it would otherwise be longer. */
const screenLines = 24;

/** A group's title shares a line with its first command, so that twenty commands fit a screen. */
function overview({ name, groups, footer }: ProgramHelp, routes: RouteMap): string[] {
  const rows = Object.entries(groups).flatMap(([title, commands]) =>
    Object.keys(commands).map((command, i) => [i === 0 ? title : '', command] as const),
  );
  const titleWidth = Math.max(...rows.map(([title]) => title.length)) + 2;
  const commandWidth = Math.max(...rows.map(([, command]) => command.length)) + 2;
  return [
    `${routes.brief}.`,
    `Usage: ${name} COMMAND [FLAGS | --help | --help-all]    ${name} --version`,
    ...(rows.length + 4 <= screenLines ? [''] : []),
    ...rows.map(
      ([title, command]) =>
        title.padEnd(titleWidth) +
        command.padEnd(commandWidth) +
        routes.getRoutingTargetForInput(command)!.brief,
    ),
    footer,
  ];
}

/** All that the help and the manual say about a command. */
export interface CommandDescription extends Pick<CommandHelp, 'examples' | 'page'> {
  /** With the program's name, as in `bisim check`. */
  readonly name: string;
  readonly brief: string;
  readonly paragraphs: readonly string[];
  readonly usage: readonly string[];
  readonly arguments: readonly HelpRow[];
  /** The common flags without their details. */
  readonly briefFlags: readonly HelpRow[];
  readonly commonFlags: readonly HelpRow[];
  readonly otherFlags: readonly HelpRow[];
}

export function describeCommand(
  program: ProgramHelp,
  name: string,
  target: object,
): CommandDescription {
  const command = target as Command;
  const group = Object.values(program.groups).find((commands) => name in commands)!;
  const { usage = [usageOf(command)], examples, common, page } = group[name]!;
  const { flags = {} } = command.parameters;
  return {
    name: `${program.name} ${name}`,
    brief: command.brief,
    paragraphs: command.fullDescription?.split('\n\n') ?? [],
    usage,
    arguments: argumentsOf(command).map(({ placeholder = '', brief }) => [placeholder, brief]),
    examples,
    briefFlags: common.map((key) => flagRow(key, flags[key]!)),
    commonFlags: common.map((key) => detailedFlagRow(key, flags[key]!)),
    otherFlags: Object.entries(flags)
      .filter(([key]) => !common.includes(key))
      .map(([key, flag]) => detailedFlagRow(key, flag)),
    page,
  };
}

/** To stay within this length, `--help` omits the other flags, and then the description too. */
const commonHelpLines = 30;

function commandHelp(command: CommandDescription, extent: 'common' | 'all'): string[] {
  const { name, examples, commonFlags } = command;
  const opening = [
    [`${command.brief}.`],
    ['Usage:', ...command.usage.map((form) => `  ${name} ${form}`)],
    command.arguments.flatMap(formatRow),
    ['Examples:', ...examples.flatMap(([purpose, line]) => [`  # ${purpose}`, `  ${line}`])],
  ];
  const paragraphs = command.paragraphs.map((paragraph) => wrapWords(paragraph, lineWidth));
  const manual = `Manual: ${command.page} in the bisim package`;
  const whole = joinSections([
    ...opening,
    titled('Common flags:', commonFlags),
    titled(commonFlags.length > 0 ? 'Other flags:' : 'Flags:', command.otherFlags),
    ...paragraphs,
    [manual],
  ]);
  if (extent === 'all' || whole.length <= commonHelpLines) return whole;
  const essentials = [...opening, titled('Common flags:', command.briefFlags)];
  const closing = [`All flags and details: ${name} --help-all`, manual];
  const described = joinSections([...essentials, ...paragraphs, closing]);
  return described.length <= commonHelpLines ? described : joinSections([...essentials, closing]);
}

const joinSections = (sections: readonly string[][]): string[] =>
  sections
    .filter((lines) => lines.length > 0)
    .flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));

const titled = (title: string, rows: readonly HelpRow[]): string[] =>
  rows.length === 0 ? [] : [title, ...rows.flatMap(formatRow)];

function argumentsOf({ parameters: { positional } }: Command): readonly Argument[] {
  if (positional === undefined) return [];
  return positional.kind === 'tuple' ? positional.parameters : [positional.parameter];
}

/** Names the arguments and the required flags only. */
function usageOf(command: Command): string {
  const { flags = {}, positional } = command.parameters;
  const repetition = positional?.kind === 'array' ? '...' : '';
  const words = argumentsOf(command).map(({ placeholder = '', optional }) =>
    optional === true ? `[${placeholder}]` : placeholder + repetition,
  );
  const entries = Object.entries(flags);
  const required = entries.filter(([, flag]) => isRequired(flag));
  return [
    ...words,
    ...required.map(([key, flag]) => flagSyntax(key, flag)),
    ...(required.length < entries.length ? ['[FLAGS]'] : []),
  ].join(' ');
}

const isRequired = (flag: Flag): boolean =>
  flag.kind !== 'boolean' && flag.optional !== true && flag.default === undefined;

function flagSyntax(key: string, flag: Flag): string {
  const name = flagName(key);
  if (flag.kind === 'boolean') {
    const isNegatable = flag.default !== false && flag.withNegated !== false;
    return isNegatable ? `${name}, ${flagName(`no-${key}`)}` : name;
  }
  const value = flag.values?.join('|') ?? flag.placeholder ?? 'VALUE';
  return `${name} ${flag.inferEmpty === true ? `[${value}]` : value}`;
}

function flagRow(key: string, flag: Flag): HelpRow {
  const defaultText = flag.default === true ? 'on' : flag.default;
  const notes = [
    isRequired(flag) && 'required',
    typeof defaultText === 'string' && `default: ${defaultText}`,
    flag.variadic === true && 'repeatable',
    typeof flag.variadic === 'string' && `repeatable, or a list such as A${flag.variadic}B`,
  ].filter(Boolean);
  if (notes.length === 0) return [flagSyntax(key, flag), flag.brief];
  // The notes join a closing parenthesis of the brief, instead of opening a second one.
  const opening = flag.brief.endsWith(')') ? `${flag.brief.slice(0, -1)}; ` : `${flag.brief} (`;
  return [flagSyntax(key, flag), `${opening}${notes.join('; ')})`];
}

function detailedFlagRow(key: string, flag: Flag): HelpRow {
  const [term, text] = flagRow(key, flag);
  return [term, flag.details === undefined ? text : `${text}. ${flag.details}`];
}

/** A term that is too long for its column gets a line of its own. */
function formatRow([term, text]: HelpRow): string[] {
  const head = `  ${term}`;
  const [first = '', ...rest] = wrapWords(text, lineWidth - textColumn);
  const indent = (line: string): string => ' '.repeat(textColumn) + line;
  return head.length + 2 <= textColumn
    ? [head.padEnd(textColumn) + first, ...rest.map(indent)]
    : [head, ...[first, ...rest].map(indent)];
}
