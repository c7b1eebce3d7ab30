/** A next step may name only the flags of the command that was run, or of one that its sentence names. */
import { expect, it } from 'vitest';
import { flagName } from '../../../conformance/ui/commands/flagName.ts';
import { subcommandsFor } from '../../../conformance/ui/commands/subcommands.ts';
import { gapTables } from '../base/verdict/gapTables.ts';
import { storedCalls, type StoredCall } from './runner/storedCalls.ts';

const commands = await subcommandsFor(undefined);

const universalFlags = ['--help', '--help-all'];
const flagsOfNodeAndNpm = ['--max-old-space-size', '--save-dev'];

function flagsOf(command: string): string[] {
  const flags = Object.entries<{ kind: string }>(commands[command]?.parameters.flags ?? {});
  return flags
    .flatMap(([key, { kind }]) => (kind === 'boolean' ? [key, `no-${key}`] : key))
    .map(flagName);
}

function unknownFlagsIn(advice: string, commandsRun: readonly string[]): string[] {
  return advice.split(/\.\s+(?=[A-Z])/).flatMap((sentence) => {
    const named = sentence.match(/(?<=\bbisim )[a-z]+/g) ?? [];
    const known = [
      ...[...commandsRun, ...named].flatMap(flagsOf),
      ...universalFlags,
      ...flagsOfNodeAndNpm,
    ];
    return (sentence.match(/(?<![\w-])--[a-z][a-z\d-]*/g) ?? []).filter(
      (flag) => !known.includes(flag),
    );
  });
}

/** Each `next:`, with the lines that are indented below it. */
const stepsOf = ({ stdout, stderr }: StoredCall): string[] =>
  [stdout, stderr].flatMap((lines) => lines.join('\n').match(/^( *)next:.*(\n\1 .*)*/gm) ?? []);

/** `explain` repeats the advice of the command whose result it reads, and starts with its name. */
const advisingCommand = ({ subcommand, stdout: [firstLine] }: StoredCall): string =>
  subcommand === 'explain' && firstLine !== undefined ? firstLine.split(':')[0]! : subcommand;

it('finds a flag of another command, unless its sentence names that command', () => {
  const advice = 'Run bisim fuzz --depth 9 or add --no-cache. Raise --steps.';
  expect(unknownFlagsIn(advice, ['verify'])).toEqual(['--steps']);
});

it('advises only flags that exist, in every transcript', () => {
  const calls = storedCalls();
  expect(calls.flatMap(stepsOf)).not.toHaveLength(0);
  const problems = calls.flatMap((call) =>
    stepsOf(call)
      .flatMap((step) => unknownFlagsIn(step, [advisingCommand(call)]))
      .map((flag) => `${call.place}: ${call.subcommand} has no ${flag}`),
  );
  expect(problems).toEqual([]);
});

it.each(gapTables)('advises only flags that exist, in the gaps of: $title', (table) => {
  const problems = Object.entries(table.kinds).flatMap(([id, { next, nextIn = {} }]) => [
    ...unknownFlagsIn(next, table.commands).map((flag) => `${id}: ${flag}`),
    ...unknownFlagsIn(nextIn.verify ?? '', ['verify']).map((flag) => `${id} in verify: ${flag}`),
    ...unknownFlagsIn(nextIn.vitest ?? '', []).map((flag) => `${id} in Vitest: ${flag}`),
  ]);
  expect(problems).toEqual([]);
});
