/** Tests that the repository's GitHub workflows name scripts, flags and shards that exist. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { verifyCommand } from '../../conformance/ui/commands/verify.ts';

interface Job {
  readonly strategy?: { readonly matrix: { readonly shard?: readonly number[] } };
  readonly steps: readonly { readonly run?: string }[];
}

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const commandsOf = ({ steps }: Job): string[] => steps.flatMap(({ run }) => run ?? []);

const jobs = readdirSync(join(root, '.github/workflows')).flatMap((name) =>
  Object.values((parse(read(`.github/workflows/${name}`)) as { jobs: Record<string, Job> }).jobs),
);
const commands = jobs.flatMap(commandsOf);

it('runs .ci/run, which is executable', () => {
  expect(commands).toContain('.ci/run');
  expect(statSync(join(root, '.ci/run')).mode & 0o100).not.toBe(0);
});

it('runs the scripts of the first tiers and of the long tier', () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: object };
  const names = commands.flatMap(
    (command) => /^npm (?:run |(?=test))(\S+)/.exec(command)?.[1] ?? [],
  );
  expect(names.toSorted()).toEqual(['long', 'test', 'verify']);
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(names));
});

it('runs every shard of the long tier, with flags that verify has', () => {
  const job = jobs.find(({ strategy }) => strategy?.matrix.shard !== undefined)!;
  const command = commandsOf(job).find((each) => each.startsWith('npm run long'))!;
  const count = Number(/--shard \$\{\{ matrix\.shard \}\}\/(\d+)/.exec(command)?.[1]);
  expect(job.strategy?.matrix.shard).toEqual(Array.from({ length: count }, (_, i) => i + 1));
  const flags = [...command.matchAll(/--(\w+)/g)].map(([, name]) => name!);
  expect(flags.filter((name) => !verifyCommand.usesFlag(name, 'allow-kebab-for-camel'))).toEqual(
    [],
  );
});
