/** Tests that the repository's GitHub workflows name scripts, flags and shards that exist. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { verifyCommand } from '../../conformance/ui/commands/verify.ts';
import { ciStages, commandsOf, jobsOf, shardsOf, stagesOf } from './workflowJobs.ts';

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const ci = jobsOf('ci.yml');
const commands = readdirSync(join(root, '.github/workflows'))
  .flatMap((name) => Object.values(jobsOf(name)))
  .flatMap(commandsOf);

it('runs every stage of .ci/run exactly once, whole or in shards', () => {
  // This also fails if the script is not executable, or rejects a shard.
  const usage = execFileSync(join(root, '.ci/run'), [...ciStages, '--help'], { encoding: 'utf8' });
  const expected = usage.match(/(?<=^ {2})\w+/gm)!.flatMap((name) => {
    const shards = shardsOf(name);
    return shards.length > 1
      ? shards.map(({ index, count }) => `${name}:${index + 1}/${count}`)
      : name;
  });
  expect(ciStages.toSorted()).toEqual(expected.toSorted());
});

it('runs the stage code after the stages whose reports it reads', () => {
  const job = Object.values(ci).find((each) => stagesOf(each).includes('code'))!;
  expect(stagesOf(ci[job.needs!]!)).toEqual(
    ciStages.filter((name) => /^(verify|models)/.test(name)),
  );
});

it('runs the scripts of the first tiers and of the long tier', () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: object };
  const names = commands.flatMap(
    (command) => /^npm (?:run |(?=test))(\S+)/.exec(command)?.[1] ?? [],
  );
  expect([...new Set(names)].sort()).toEqual([
    'case-studies',
    'long',
    'test',
    'test:all',
    'verify',
  ]);
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(names));
});

it.each(['long', 'test:all'])('runs every shard of %s', (script) => {
  const shards = commands
    .filter((command) => command.startsWith(`npm run ${script} `))
    .map((command) => /--shard (\S+)/.exec(command)?.[1]);
  expect(shards).toEqual(shards.map((_, index) => `${index + 1}/${shards.length}`));
});

it('runs the long tier with flags that verify has', () => {
  const command = commands.find((each) => each.startsWith('npm run long'))!;
  const flags = [...command.matchAll(/--(\w+)/g)].map(([, name]) => name!);
  expect(flags.filter((name) => !verifyCommand.usesFlag(name, 'allow-kebab-for-camel'))).toEqual(
    [],
  );
});
