// From the arguments of `bisim explore [SPEC | BINDING] [RESULT…]` to models and their scenarios.

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { SavedScenario } from '../../report/schemas/scenario.ts';
import { UsageError } from '../../sources/usageError.ts';
import { itfScenario } from './itfScenario.ts';
import { readResultFile } from './readResultFile.ts';
import { unpackSteps } from './savedSteps.ts';
import type { Scenario, Target } from './target.ts';
import { requireOwnConfig, trustedPath } from './trustedPath.ts';

export interface OpenOptions {
  readonly cwd: string;
  readonly config?: string | undefined;
  readonly library?: readonly string[] | undefined;
  readonly exec?: string | undefined;
}

interface Source {
  readonly file: string;
  /** The base of the scenario's paths. */
  readonly directory: string;
  /** The spec or binding on the command line. */
  readonly named: Target | undefined;
}

const usage = 'Run bisim explore [SPEC | BINDING] [RESULT…].';
const isModel = (path: string): boolean => /\.(?:tla|[cm]?[jt]sx?)$/.test(path);

export async function openTargets(
  args: readonly string[],
  options: OpenOptions,
): Promise<{ target: Target; scenarios: Scenario[] }> {
  const { cwd, config: cfg, library: libraries = [], exec } = options;
  const paths = args.map((path) =>
    existsSync(resolve(cwd, `${path}.tla`)) ? `${path}.tla` : path,
  );
  const stray = paths.find((path) => path.endsWith('.cfg'));
  if (stray !== undefined)
    throw new UsageError(
      'arguments',
      `${stray} is a model configuration`,
      `Pass it as --config ${stray}.`,
    );
  const [model, another] = paths.filter(isModel);
  if (another !== undefined)
    throw new UsageError('arguments', `${model} and ${another} cannot be opened together`, usage);
  const named = model ? { path: resolve(cwd, model), cfg, libraries, exec } : undefined;
  const scenarios: Scenario[] = [];
  for (const file of paths.filter((path) => !isModel(path)))
    scenarios.push(...(await scenariosIn(file, named, options)));
  const target = scenarios[0]?.target ?? named;
  if (target === undefined) throw new UsageError('arguments', 'there is nothing to open', usage);
  return { target, scenarios };
}

async function scenariosIn(
  file: string,
  named: Target | undefined,
  options: OpenOptions,
): Promise<Scenario[]> {
  const { cwd } = options;
  const result = readResultFile(file, cwd);
  if ('itf' in result) {
    if (named !== undefined) return [await itfScenario(result.itf, { file, target: named, cwd })];
    throw new UsageError('no-spec', `${file} is a trace, which needs a spec or binding`, usage);
  }
  const source = { file, named, directory: result.directory };
  const scenarios: Scenario[] = [];
  for (const saved of result.scenarios) scenarios.push(await openScenario(saved, source, options));
  return scenarios;
}

async function openScenario(
  { title, description, model, watches = [], steps, lasso }: SavedScenario,
  { file, directory, named }: Source,
  { cwd, config, library = [], exec }: OpenOptions,
): Promise<Scenario> {
  const { spec, cfg, binding, libraries = [], ...settings } = model;
  const absolute = (path: string): string => resolve(directory, path);
  const saved = { spec: absolute(spec), binding: binding && !exec ? absolute(binding) : undefined };
  const path = named?.path ?? (await trustedPath(saved, { file, cwd }));
  const isSpec = path.endsWith('.tla');
  // A binding's root module is the one beside its cfg.
  if (!isSpec && config === undefined)
    requireOwnConfig(absolute(cfg), { file, cwd, trusted: [cwd, dirname(path)] });
  const target = {
    ...settings,
    path,
    cfg: config ?? absolute(cfg),
    // A result from another machine may name directories in that machine's cache.
    libraries: [...library, ...libraries.map(absolute).filter((each) => existsSync(each))],
    exec,
  };
  const note =
    named === undefined && saved.binding !== undefined && isSpec
      ? `To see the code too, add ${binding} to the command.\n`
      : '';
  const played = { steps: unpackSteps(steps), lasso };
  return { title, description: note + description, target, watches, ...played };
}
