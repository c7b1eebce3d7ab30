/**
 * The entry point of `npm run storm:mutants -- [--seconds S] [--first SEED] [--only NAME,…]`. It
 * checks that the simulator finds the code mutants in specs/…/mutants.json and the store's past
 * bugs in pastBugs.json. Each mutant is applied to a copy of the compiled program, and the seed
 * that finds it must pass on the original.
 *
 * The mutants in neverMet.json remove guards that their callers have already checked, so no
 * simulation can find them. For these, the script checks that the guard never fails.
 *
 * The exit code is 1 if a mutant was not found or such a guard failed.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import ts from 'typescript';

interface Planted {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

interface Mutant extends Planted {
  readonly id: string;
  readonly title: string;
  /** A seed that has found this mutant before. It is tried first, unless `--first` is given. */
  readonly seed?: number;
}

interface NeverMet {
  readonly mutant: string;
  readonly why: string;
  /**
   * A version of the guard that evaluates `MET`, which throws, if the guard ever fails. Undefined
   * if the guard cannot be instrumented in this way.
   */
  readonly met?: string;
}

interface Verdict {
  readonly seed: number;
  readonly failure?: string;
  readonly seconds: number;
}

function refuse(why: string): never {
  const usage = 'npm run storm:mutants -- [--seconds S] [--first SEED] [--only NAME,…]';
  process.stderr.write(`${why}\n\n${usage}\n`);
  process.exit(2);
}

function readArguments() {
  try {
    return parseArgs({
      options: {
        /** CPU seconds per mutant. */
        seconds: { type: 'string', default: '60' },
        only: { type: 'string' },
        first: { type: 'string' },
      },
    }).values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

const values = readArguments();

const root = join(import.meta.dirname, '../../..');
/** The mutant lists, keyed by the prefix of their mutants' names. */
const tables = {
  past: 'test/simulation/pastBugs.json',
  tables: 'test/simulation/tableBugs.json',
  bank: 'test/simulation/bankBugs.json',
  disasters: 'test/simulation/disasterBugs.json',
  replication: 'specs/replication/mutants.json',
  membership: 'specs/membership/mutants.json',
  wal: 'specs/wal/mutants.json',
  scrub: 'specs/scrub/mutants.json',
};
const copies = join(root, 'dist/mutants');
/** A time limit so short that only one seed runs. */
const oneSeed = 0.001;
const fails = '(() => { throw new Error("a guard that should be redundant has failed"); })()';

const tableOf = (name: string): string => name.split('-')[0]!;
const read = (path: string): unknown => JSON.parse(readFileSync(join(root, path), 'utf8'));

/**
 * The text to replace must occur exactly once. Otherwise the mutant list is out of date, which its
 * test also reports.
 */
function replaced(text: string, { file, find, replace }: Planted): string {
  if (text.split(find).length !== 2) throw new Error(`${file} does not contain exactly one occurrence of: ${find}`);
  return text.replace(find, () => replace);
}

const isRun = (path: string): boolean => !/\.(map|d\.ts|tsbuildinfo)$/.test(path);

function plant(name: string, all: readonly Planted[]): string {
  const copy = join(copies, name);
  rmSync(copy, { recursive: true, force: true });
  for (const part of ['src', 'conformance', 'test/simulation']) {
    mkdirSync(dirname(join(copy, part)), { recursive: true });
    cpSync(join(root, 'dist', part), join(copy, part), { recursive: true, filter: isRun });
  }
  for (const fileName of new Set(all.map(({ file }) => file))) {
    const text = all
      .filter(({ file }) => file === fileName)
      .reduce(replaced, readFileSync(join(root, fileName), 'utf8'));
    const { outputText } = ts.transpileModule(text, {
      compilerOptions: {
        target: ts.ScriptTarget.ES2023,
        module: ts.ModuleKind.ESNext,
        rewriteRelativeImportExtensions: true,
        verbatimModuleSyntax: true,
      },
      fileName,
    });
    writeFileSync(join(copy, fileName.replace(/\.ts$/, '.js')), outputText);
  }
  return copy;
}

async function run(
  folder: string,
  { first, seconds, name }: { first: number; seconds: number; name: string },
): Promise<Verdict> {
  const script = join(folder, 'test/simulation/untilItFails.js');
  const { stdout } = await execa('node', [script, String(first), String(seconds), tableOf(name)]);
  return JSON.parse(stdout) as Verdict;
}

/**
 * `known` is a seed that has found the mutant before. Any change to the simulator may have changed
 * what that seed does.
 */
async function runPlanted(name: string, all: readonly Planted[], known?: number): Promise<Verdict> {
  const copy = plant(name, all);
  try {
    if (known !== undefined && values.first === undefined) {
      const verdict = await run(copy, { first: known, seconds: oneSeed, name });
      if (verdict.failure !== undefined) return verdict;
      say(`${name}: seed ${known} does not find it any more`);
    }
    const [first, seconds] = [Number(values.first ?? 1), Number(values.seconds)];
    return await run(copy, { first, seconds, name });
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

const say = (text: string): void => void process.stdout.write(`${text}\n`);
const toldOf = (failure: string): string => failure.split('\n')[0]?.slice(0, 200) ?? '';

const only = values.only?.split(',');
const neverMet = read('test/simulation/neverMet.json') as NeverMet[];
const guards: Planted[] = [];
/**
 * The verdicts for each mutant list. Undefined means that the mutant was not found, or only by a
 * seed that also fails without it.
 */
const tried = new Map<string, (Verdict | undefined)[]>();
/** Caches the runs without a mutant, because the same few seeds find most mutants. */
const controls = new Map<string, Verdict>();

async function passesWithout(name: string, seed: number): Promise<boolean> {
  const key = `${tableOf(name)} ${seed}`;
  if (!controls.has(key))
    controls.set(key, await run(join(root, 'dist'), { first: seed, seconds: oneSeed, name }));
  return controls.get(key)!.failure === undefined;
}

function summary(all: readonly (Verdict | undefined)[]): string {
  const found = all.filter((each) => each !== undefined);
  const seconds = found.map((each) => each.seconds).sort((a, b) => a - b);
  const named = found.filter(({ failure = '' }) => failure.includes('The nearest is'));
  const count = `${found.length} of ${all.length} found`;
  if (found.length === 0) return count;
  const times = `median ${seconds[Math.floor(found.length / 2)]} s, at most ${seconds.at(-1)} s`;
  return `${count}, ${times}; ${named.length} named by action and guard`;
}

async function tryOut(name: string, mutant: Mutant): Promise<string> {
  const verdict = await runPlanted(name, [mutant], mutant.seed);
  const { seed, failure, seconds } = verdict;
  const isFound = failure !== undefined && (await passesWithout(name, seed));
  const table = tableOf(name);
  tried.set(table, [...(tried.get(table) ?? []), isFound ? verdict : undefined]);
  if (!isFound) process.exitCode = 1;
  if (failure === undefined) return `not found in ${seconds} s`;
  const also = isFound ? '' : ', which fails without it, too';
  return `seed ${seed} in ${seconds} s${also}: ${toldOf(failure)}`;
}

const mutants = Object.entries(tables).flatMap(([room, path]) =>
  (read(path) as Mutant[])
    // The log's other mutants need damage that the simulator rarely produces. Replay kills them.
    .filter(({ file }) => file.startsWith(room === 'wal' ? 'src/protocol/' : 'src/'))
    .map((mutant) => ({ name: `${room}-${mutant.id}`, mutant })),
);
const unknown = only?.find((asked) => mutants.every(({ name }) => name !== asked));
if (unknown !== undefined) refuse(`unknown mutant ${unknown}; an example of a name is ${mutants[0]!.name}`);

for (const { name, mutant } of mutants) {
  if (only?.includes(name) === false) continue;
  const never = neverMet.find((each) => each.mutant === name);
  if (never?.met !== undefined) {
    guards.push({ ...mutant, replace: never.met.replaceAll('MET', fails) });
  }
  const said = never === undefined ? await tryOut(name, mutant) : `redundant guard: ${never.why}`;
  say(`${name} (${mutant.title}): ${said}`);
}
if (guards.length > 0) {
  const { failure, seed } = await runPlanted('never-met', guards);
  const what = failure === undefined ? 'none failed' : `seed ${seed}: ${toldOf(failure)}`;
  if (failure !== undefined) process.exitCode = 1;
  say(`${guards.length} redundant guards, checked together: ${what}`);
}
for (const [table, all] of tried) say(`${table}: ${summary(all)}`);
say(`total: ${summary([...tried.values()].flat())}`);
