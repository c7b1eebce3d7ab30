/**
 * Formats the help of a program and of its commands, from their Stricli definitions.
 *
 * triad may import the toolkit only through the package's exports, so this file is exported as
 * `bisim/internal/help`. That entry is not part of the public API.
 */

/** What a command's help needs beyond its Stricli definition. */
export interface CommandHelp {
  /** The forms of the command line after the command's name, if its parameters do not imply them. */
  readonly usage?: readonly string[];
  readonly examples: readonly [Example, Example];
  /** The keys of the flags to list first. */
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

type Row = readonly [term: string, text: string];

const lineWidth = 80;
const textColumn = 24;

/** Formats the help of the target that Stricli found. `prefix` holds the words that led to it. */
export function formatHelp(
  program: ProgramHelp,
  { target, prefix }: { readonly target: object; readonly prefix: readonly string[] },
): string {
  const [, name] = prefix;
  const lines =
    name === undefined
      ? overview(program, target as RouteMap)
      : commandHelp(program, name, target as Command);
  return `${lines.join('\n')}\n`;
}

/** A group's title shares a line with its first command, so that twenty commands fit a screen. */
/** The overview omits its blank line if it would otherwise be longer. */
const screenLines = 24;

function overview({ name, groups, footer }: ProgramHelp, routes: RouteMap): string[] {
  const rows = Object.entries(groups).flatMap(([title, commands]) =>
    Object.keys(commands).map((command, i) => [i === 0 ? title : '', command] as const),
  );
  const titleWidth = Math.max(...rows.map(([title]) => title.length)) + 2;
  const commandWidth = Math.max(...rows.map(([, command]) => command.length)) + 2;
  return [
    `${routes.brief}.`,
    `Usage: ${name} COMMAND [FLAGS]    ${name} COMMAND --help    ${name} --version`,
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

function commandHelp(program: ProgramHelp, name: string, command: Command): string[] {
  const help = Object.values(program.groups).find((group) => name in group)![name]!;
  const { flags = {} } = command.parameters;
  const flagRows = (keys: readonly string[]): string[] =>
    keys.flatMap((key) => formatRow(flagRow(key, flags[key]!)));
  const otherKeys = Object.keys(flags).filter((key) => !help.common.includes(key));
  const paragraphs = command.fullDescription?.split('\n\n') ?? [];
  const sections = [
    [`${command.brief}.`],
    [
      'Usage:',
      ...(help.usage ?? [usageOf(command)]).map((form) => `  ${program.name} ${name} ${form}`),
    ],
    argumentsOf(command).flatMap(({ placeholder = '', brief }) => formatRow([placeholder, brief])),
    ['Examples:', ...help.examples.flatMap(([purpose, line]) => [`  # ${purpose}`, `  ${line}`])],
    titled('Common flags:', flagRows(help.common)),
    titled(help.common.length > 0 ? 'Other flags:' : 'Flags:', flagRows(otherKeys)),
    ...paragraphs.map((paragraph) => wrap(paragraph, lineWidth)),
    [`Manual: ${help.page} in the bisim package`],
  ];
  return sections
    .filter((lines) => lines.length > 0)
    .flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
}

const titled = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [title, ...lines];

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
  const name = key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (flag.kind === 'boolean') {
    const isNegatable = flag.default !== false && flag.withNegated !== false;
    return isNegatable ? `--${name}, --no-${name}` : `--${name}`;
  }
  const value = flag.values?.join('|') ?? flag.placeholder ?? 'VALUE';
  return `--${name} ${flag.inferEmpty === true ? `[${value}]` : value}`;
}

function flagRow(key: string, flag: Flag): Row {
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

/** A term that is too long for its column gets a line of its own. */
function formatRow([term, text]: Row): string[] {
  const head = `  ${term}`;
  const [first = '', ...rest] = wrap(text, lineWidth - textColumn);
  const indent = (line: string): string => ' '.repeat(textColumn) + line;
  return head.length + 2 <= textColumn
    ? [head.padEnd(textColumn) + first, ...rest.map(indent)]
    : [head, ...[first, ...rest].map(indent)];
}

function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}
