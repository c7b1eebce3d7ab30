/**
 * Records which checks of code have passed, so that `--changed` can leave them out. The selected
 * models of a binding count as one check, with their mutants, because they are judged together. So does
 * each entry of `races`. Adapters, clusters and harnesses always run, since their files are unknown.
 *
 * Invariants:
 * - A record holds only the hash of the code, so nothing of an earlier run is reported as established.
 * - A pass is recorded only if that hash covers every source that it loaded, and none of them was
 *   written during the run.
 * - A check that runs and does not pass loses its record.
 */
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { Cache } from '../../base/cache/cache.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { hashFiles, hashParts } from '../../base/cache/contentHash.ts';
import { relocate } from '../../base/codeCoverage/codeCoverage.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import { codeClosure, isProjectFile } from '../../base/userCode/codeClosure.ts';
import { codeVersion, isCurrent, versionedFiles } from '../../base/userCode/codeVersion.ts';
import { preventsPass } from '../../base/verdict/conclude.ts';
import { isModelUnchanged, isRepeatable } from '../../checks/modelCheck/modelGraph.ts';
import type { Config } from '../../config.ts';
import { packageFilesOf } from '../../project/config/packageFiles.ts';
import type { Model, Project, VersionedCode } from '../../project/config/project.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import { allChecks, checksOf } from '../../results/verify/protocolChecks.ts';
import type { VerifyRun } from '../../results/verify/verifyRun.ts';
import { select, selectableRaces, whyNotSelected, type SelectionOptions } from './selection.ts';
import type { TaskResult } from './task.ts';

interface ConfigFile {
  readonly config: Config;
  readonly path: string;
}

interface CodeCheck {
  /** Those of its models, or that of its entry of `races`. */
  readonly names: readonly string[];
  readonly models: readonly Model[];
  readonly path: string;
}

export interface UnchangedChecks {
  readonly names: ReadonlySet<string>;
  /** The real paths of their sources. */
  readonly files: ReadonlySet<string>;
}

export class LastPasses {
  readonly #cache = new Cache({ folder: cacheFolder('results'), warn: () => undefined });
  readonly #project: Project;
  readonly #context: RunContext;
  readonly #checks: readonly CodeCheck[];
  readonly #settings: string;

  constructor(
    project: Project,
    { config, path: configPath }: ConfigFile,
    request: SelectionOptions,
    context: RunContext,
  ) {
    const { options, selectedModels } = select(project, request);
    const { gapPolicy, checker, tlc } = context;
    this.#project = project;
    this.#context = context;
    const bindings = groupedBy(
      selectedModels.filter(({ binding }) => binding !== undefined),
      ({ binding }) => binding!.path,
    ).map((models) => ({
      names: models.map(({ name }) => name),
      models,
      path: models[0]!.binding!.path,
    }));
    const races = project.races
      .filter((each) => whyNotSelected(selectableRaces(each), options) === undefined)
      .map(({ name, path }) => ({ names: [name], models: [], path }));
    this.#checks = [...bindings, ...races];
    // A part of a project accepts gaps that the whole does not.
    const extent = [request.tier === 'long', request.only, request.except, request.shard];
    const setUp = [codeVersion(project.root, codeClosure(configPath)).hash];
    // A package may load another that it does not declare.
    const lockfiles = packageFilesOf(project.root).filter((path) => existsSync(path));
    setUp.push(hashFiles(project.root, lockfiles));
    this.#settings = JSON.stringify([config, setUp, gapPolicy, checker, tlc?.sha256, extent]);
  }

  /** The selected checks whose files and settings are those of their last pass. */
  async findUnchanged(): Promise<UnchangedChecks> {
    const names: string[] = [];
    const files: string[] = [];
    for (const check of this.#checks) {
      const recorded = await this.#cache.getJson(this.#keyOf(check));
      const code = recorded === undefined ? undefined : await this.#codeOf(check);
      if (code === undefined || code.version.hash !== recorded) continue;
      names.push(...check.names);
      files.push(...realFilesOf(code));
    }
    return { names: new Set(names), files: new Set(files) };
  }

  /** Without `recordsPasses`, this only removes the records of the checks that did not pass. */
  async update(
    run: VerifyRun,
    results: readonly TaskResult[],
    recordsPasses: boolean,
  ): Promise<void> {
    for (const check of this.#checks) {
      const own = results.filter((result) =>
        checksOf(result).some(({ name }) => check.names.includes(name)),
      );
      const isSkipped = wasLeftOut(check, run);
      if (isSkipped && own.length === 0) continue;
      const key = this.#keyOf(check);
      const code = check.models[0]?.binding ?? own[0]?.loadedCode;
      if (code === undefined || !hasPassed(check, run)) await this.#cache.drop(key);
      else if (recordsPasses && !isSkipped && this.#isCovered(check, code, own))
        await this.#cache.putJson(key, code.version.hash);
    }
  }

  async #codeOf({ models, path }: CodeCheck): Promise<VersionedCode | undefined> {
    if (models.length > 0) return models[0]!.binding;
    const { loadRaces } = await import('./racesTask.ts');
    // Its task reports a binding that cannot be loaded.
    return (await loadRaces(path, this.#context).catch(() => undefined))?.code;
  }

  #keyOf({ names, models, path }: CodeCheck): string {
    const { mutants } = this.#project;
    const specs = models.map(({ positionedHash, row }) => [positionedHash, row]);
    const rows = mutants.filter(({ model }) => names.includes(model.name)).map(({ row }) => row);
    return hashParts(['pass', this.#settings, JSON.stringify([names, path, specs, rows])]);
  }

  /** Whether a record would describe the very files with which the check has run. */
  #isCovered({ models }: CodeCheck, code: VersionedCode, results: readonly TaskResult[]): boolean {
    return (
      models.every((model) => isModelUnchanged(this.#context, model) && isRepeatable(model)) &&
      isCurrent(this.#project.root, code.closure, code.version) &&
      !results.some((result) => hasLoadedOtherSources(code, result))
    );
  }
}

/** The control of another check's mutant runs even if it is unchanged, but without its own mutants. */
const wasLeftOut = ({ names }: CodeCheck, { skipped }: VerifyRun): boolean =>
  skipped.some(({ what, cause }) => cause === 'unchanged' && names.includes(what));

/** A gap or a problem that belongs to no other check, such as a branch that never ran, counts against all. */
function hasPassed({ names }: CodeCheck, run: VerifyRun): boolean {
  const checks = checksOf(allChecks(run));
  const passed = checks.filter(({ verdict }) => verdict === 'ok').map(({ name }) => name);
  if (!names.every((name) => passed.includes(name))) return false;
  if (run.verdict === 'ok') return true;
  if (run.verdict === 'interrupted' || run.bail || run.problems.length > 0) return false;
  const { claims = [], gaps = [], strict = false } = run;
  const failedSubjects = [
    ...run.mutants.list.filter(({ verdict }) => verdict !== 'killed').map(({ model }) => model),
    ...claims.filter(({ violation }) => violation !== undefined).map(({ subject }) => subject),
    ...gaps.filter((each) => preventsPass(each, strict)).map(({ subject }) => subject),
  ];
  const others = checks.filter(({ name }) => !names.includes(name));
  return failedSubjects.every((subject) => others.some(({ name }) => name === subject));
}

const realFilesOf = ({ closure }: VersionedCode): string[] =>
  versionedFiles(closure).map((file) => realpathSync(file));

/** A package may import a file of the project by a computed name, which only the coverage of its run shows. */
function hasLoadedOtherSources(versioned: VersionedCode, { code }: TaskResult): boolean {
  if (code === undefined) return false;
  const known = new Set(realFilesOf(versioned));
  const root = resolve('.');
  return Object.entries(relocate(code, realpathSync(versioned.path), root).files).some(
    ([name, kind]) => {
      const file = resolve(root, name);
      // A build may have been shipped without its sources.
      return isProjectFile(file) && !known.has(file) && (kind !== 'built' || existsSync(file));
    },
  );
}
