/** Checks the help of both programs against their definitions, their parser and the screen. */
import { existsSync } from 'node:fs';
import { buildApplication, buildCommand, buildRouteMap, run } from '@stricli/core';
import type { Command, CommandContext } from '@stricli/core';
import { describe, expect, it } from 'vitest';
import { formatHelp } from '../../conformance/ui/commands/help/formatHelp.ts';
import { programHelp as bisimHelp } from '../../conformance/ui/commands/help/programHelp.ts';
import { subcommandsFor } from '../../conformance/ui/commands/subcommands.ts';
import { loadRoutes } from '../../src/main/commandLine.ts';
import { programHelp as triadHelp } from '../../src/main/programHelp.ts';

type Routes = Record<string, Command<CommandContext>>;

const programs = [
  { ...bisimHelp, routes: (await subcommandsFor(undefined)) as Routes },
  { ...triadHelp, routes: await loadRoutes(undefined) },
];

const tooWide = (text: string): string[] => text.split('\n').filter((line) => line.length > 80);

const flagKeysIn = (help: string): string[] =>
  [...help.matchAll(/^ {2}--([\w-]+)/gm)].map(([, flag = '']) =>
    flag.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()),
  );

/** The words that a shell would pass to `command`, which is a part of the example. */
function argumentsIn(example: string, command: string): string[] {
  expect(example).toContain(command);
  const rest = example.slice(example.indexOf(command) + command.length).replace('\\\n', '');
  const words = rest.split(/ [|>] |\)/)[0]!.matchAll(/"([^"]*)"|\S+/g);
  return [...words].map(([word, quoted]) => quoted ?? word);
}

/** Parses the arguments without running the command, and returns the parser's complaint. */
async function parseError(
  { parameters }: Command<CommandContext>,
  args: string[],
): Promise<string> {
  const command = buildCommand({ docs: { brief: '' }, parameters, func: () => {} } as never);
  const scanner = { caseStyle: 'allow-kebab-for-camel' } as const;
  let output = '';
  const stream = { write: (text: string) => void (output += text) };
  const process = { stdout: stream, stderr: stream };
  await run(buildApplication(command, { name: 'example', scanner }), args, { process });
  return output;
}

describe.each(programs)('the help of $name', (program) => {
  const { routes } = program;
  const commands = Object.values(program.groups).flatMap((group) => Object.entries(group));

  it('puts every command in exactly one group', () => {
    expect(commands.map(([name]) => name).sort()).toEqual(Object.keys(routes).sort());
  });

  it('lists the commands on one screen', () => {
    const target = buildRouteMap({ routes, docs: { brief: program.name } });
    const text = formatHelp(program, { target, prefix: [program.name] }, 'common');
    expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(24);
    expect(tooWide(text)).toEqual([]);
    for (const [name] of commands) expect(text).toMatch(new RegExp(` ${name} +[A-Z]`));
  });

  describe.each(commands)('for %s', (name, { examples, common, page }) => {
    const target = routes[name]!;
    const help = (extent: 'common' | 'all' = 'all'): string =>
      formatHelp(program, { target, prefix: [program.name, name] }, extent);

    it('fits its examples and common flags on one screen, and says how to see the rest', () => {
      const text = help('common');
      expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(30);
      expect(tooWide(text)).toEqual([]);
      for (const [, example] of examples) expect(text).toContain(example);
      expect(flagKeysIn(text).slice(0, common.length)).toEqual(common);
      expect(text.includes(`${program.name} ${name} --help-all`)).toBe(text !== help('all'));
    });

    it('gives its usage and examples on the first screen, and ends with the manual', () => {
      const lines = help().trimEnd().split('\n');
      expect(lines.slice(0, 3)).toEqual([`${target.brief}.`, '', 'Usage:']);
      const firstScreen = lines.slice(0, 24).join('\n');
      expect(firstScreen.match(/^ {2}# /gm)).toHaveLength(2);
      for (const [, example] of examples) expect(firstScreen).toContain(example);
      expect(lines.at(-1)).toContain(page);
      expect(existsSync(new URL(`../../${page}`, import.meta.url)), page).toBe(true);
      expect(tooWide(help())).toEqual([]);
    });

    it('has examples that parse', async () => {
      for (const [, example] of examples) {
        const args = argumentsIn(example, `${program.name} ${name}`);
        expect(await parseError(target, args)).toBe('');
        expect(await parseError(target, [...args, '--misspelt'])).toContain('--misspelt');
      }
    });

    it('lists every flag once, the common ones first, and names their values', () => {
      const listed = flagKeysIn(help());
      expect(listed.toSorted()).toEqual(Object.keys(target.parameters.flags ?? {}).sort());
      expect(listed.slice(0, common.length)).toEqual(common);
      expect(help()).not.toMatch(/^ {2}--(?!null)\S+ VALUE/m);
    });
  });
});
