/** Tests that the repository's GitHub workflows name scripts, flags and shards that exist. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { verifyCommand } from '../../conformance/ui/commands/verify.ts';

interface Job {
  readonly strategy?: {
    readonly matrix: { readonly shard?: readonly number[]; readonly stage?: readonly string[] };
  };
  readonly steps: readonly { readonly run?: string }[];
}

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const commandsOf = ({ steps }: Job): string[] => steps.flatMap(({ run }) => run ?? []);

const jobs = readdirSync(join(root, '.github/workflows')).flatMap((name) =>
  Object.values((parse(read(`.github/workflows/${name}`)) as { jobs: Record<string, Job> }).jobs),
);
const commands = jobs.flatMap(commandsOf);

it('runs every stage of .ci/run, which is executable', () => {
  expect(commands).toContain('.ci/run ${{ matrix.stage }}');
  const usage = execFileSync('bash', [join(root, '.ci/run'), '--help'], { encoding: 'utf8' });
  const stages = jobs.flatMap(({ strategy }) => strategy?.matrix.stage ?? []);
  expect(stages.flatMap((names) => names.split(' ')).toSorted()).toEqual(
    usage.match(/(?<=^ {2})\w+/gm)?.toSorted(),
  );
  expect(statSync(join(root, '.ci/run')).mode & 0o100).not.toBe(0);
});

it('runs the scripts of the first tiers and of the long tier', () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: object };
  const names = commands.flatMap(
    (command) => /^npm (?:run |(?=test))(\S+)/.exec(command)?.[1] ?? [],
  );
  expect(names.toSorted()).toEqual(['case-studies', 'long', 'test', 'test:all', 'verify']);
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(names));
});

const commandOf = (script: string): string =>
  commands.find((each) => each.startsWith(`npm run ${script}`))!;

it.each(['long', 'test:all'])('runs every shard of %s', (script) => {
  const command = commandOf(script);
  const job = jobs.find((each) => commandsOf(each).includes(command))!;
  const count = Number(/--shard \$\{\{ matrix\.shard \}\}\/(\d+)/.exec(command)?.[1]);
  expect(job.strategy?.matrix.shard).toEqual(Array.from({ length: count }, (_, i) => i + 1));
});

it('runs the long tier with flags that verify has', () => {
  const command = commandOf('long');
  const flags = [...command.matchAll(/--(\w+)/g)].map(([, name]) => name!);
  expect(flags.filter((name) => !verifyCommand.usesFlag(name, 'allow-kebab-for-camel'))).toEqual(
    [],
  );
});
