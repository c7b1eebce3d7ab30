/**
 * Reads a project from its config and its manifests. It links each model to its modules, and each
 * mutant to the model that must kill it. `bindModels.ts` adds the bindings.
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join, parse, relative, resolve } from 'node:path';
import type { Config, LoadedConfig } from '../../config.ts';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import type { CodeVersion } from '../../base/userCode/codeVersion.ts';
import { hashFiles, hashParts, stamped, type StampedFiles } from '../../base/cache/contentHash.ts';
import type { SpecClosure } from '../../tla/modules/specClosure.ts';
import { requireSpec, specClosure } from '../../tla/modules/specClosure.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { readCombinations, type DeclaredCombinations } from './declaredCombinations.ts';
import { readProof, type DeclaredProof } from './declaredProof.ts';
import { declaredRaces, requireOwnNames, type DeclaredRaces } from './declaredRaces.ts';
import { nestedCfgs } from './nestedCfgs.ts';
import type { ModelRow, MutantRow, ProofRow } from './manifests.ts';
import { resolveLibraries, requireFile } from './specFiles.ts';
import { readModels, readMutants } from './manifests.ts';
import { positionedText, significantText } from '../../tla/modules/significantText.ts';
import { baselinePathOf } from '../../base/io/configNames.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { readBaseline } from './baselineFile.ts';
import { rejectCommunityNeeds } from '../../tla/tlc/communityNeeds.ts';
import { isReplayed, listedModel, type ListedModel } from './listedModels.ts';
import { portablePath } from '../../base/io/portablePath.ts';

/** The file of a binding and all that it imports, as they were before any check ran them. */
export interface VersionedCode {
  readonly path: string;
  readonly closure: CodeClosure;
  readonly version: CodeVersion;
}

export interface BindingFile extends VersionedCode {
  /** The absolute path of the spec that it binds. */
  readonly spec: string;
  /** The absolute path of the cfg that it names as its `model`. */
  readonly cfg?: string;
  /** The action names that the binding uses. */
  readonly names: readonly string[];
  /** Whether it drives a running system, in which case only one task may use it at a time. */
  readonly isRunning?: boolean;
}

export interface Model extends ListedModel {
  /** Relative to the root. The config lists these directories under `specDirectories`. */
  readonly specDirectory: string;
  readonly closure: SpecClosure;
  /** The hash of its modules and cfg. A recorded graph is valid only if it has the same hash. */
  readonly hash: string;
  /** Like `hash`, but it also changes if a comment moves a formula. */
  readonly positionedHash: string;
  /** Its modules and cfg, with their stamp from before they were hashed. */
  readonly version: StampedFiles;
  readonly binding?: BindingFile;
  /** Set if it is replayed, but the bindings of its spec directory have not been loaded. */
  readonly isBindingUnloaded?: true;
  /** The action names that its binding uses, if it has one. */
  readonly bound?: readonly string[];
  /**
   * The command that starts an external adapter, if that replays the model instead of a binding.
   */
  readonly exec?: string;
}

/** A deliberately seeded bug in a spec or in code, which is killed when a check detects it. */
export interface Mutant {
  /** Its entry in mutants.json. */
  readonly row: MutantRow;
  readonly kind: 'spec' | 'code';
  /** The model that must kill the mutant. */
  readonly model: Model;
  /** The model that must pass without the mutation. */
  readonly control: Model;
}

/** A harness is user code that drives a whole system. */
export interface DeclaredHarness {
  /** The name of its file, without the extension. */
  readonly name: string;
  /** Relative to the root. */
  readonly specDirectory: string;
  readonly path: string;
}

export type DeclaredCluster = Config['clusters'][number];

/** What an entry of the config's `specDirectories` asks for, and the files in it that no check uses. */
export interface SpecDirectory {
  /** Relative to the root. */
  readonly specDirectory: string;
  /** The absolute paths of the bindings that the config names. */
  readonly bindings: readonly string[];
  readonly exec: string | undefined;
  readonly code: readonly string[];
  readonly unlistedCfgs: readonly string[];
  readonly unlistedMutants: boolean;
}

export interface Project {
  readonly root: string;
  readonly directories: readonly SpecDirectory[];
  /** The absolute paths of the config and of the manifests. */
  readonly settingsFiles?: readonly string[];
  readonly gaps?: GapPolicy;
  readonly libraries: readonly string[];
  readonly limits: { readonly timeoutMs: number; readonly memoryMb: number };
  readonly seed: number;
  /** 0 if the config leaves it to the machine. */
  readonly parallel: number;
  readonly models: readonly Model[];
  /** The mutants that models must kill. Each proof lists its own mutants. */
  readonly mutants: readonly Mutant[];
  /** How many generated mutants to judge for each binding. */
  readonly sampledMutants?: number;
  readonly proofs: readonly DeclaredProof[];
  readonly combinations: readonly DeclaredCombinations[];
  readonly harnesses: readonly DeclaredHarness[];
  readonly races: readonly DeclaredRaces[];
  readonly clusters: readonly DeclaredCluster[];
  readonly checker?: Config['checker'];
  readonly tierCommands?: Config['tierCommands'];
  readonly tierDescriptions?: Config['tierDescriptions'];
}

/**
 * Reads the whole project, regardless of tiers, but loads no binding. Throws if a manifest refers to
 * a missing file or model.
 */
export async function readProject(loadedConfig: LoadedConfig): Promise<Project> {
  const { root, config } = loadedConfig;
  const libraries = await resolveLibraries(root, config);
  const models: Model[] = [];
  const proofRows: { row: ProofRow; folder: string }[] = [];
  const combinations: DeclaredCombinations[] = [];
  const mutantManifests: string[] = [];
  for (const specDirectory of config.specDirectories) {
    const folder = resolve(root, specDirectory.specs);
    for (const binding of [specDirectory.binding ?? []].flat())
      requireBinding(resolve(root, binding));
    const path = join(folder, 'models.json');
    const manifest = readModels(path);
    if (manifest.mutants !== undefined) mutantManifests.push(join(folder, manifest.mutants));
    proofRows.push(...manifest.proofs.map((row) => ({ row, folder })));
    combinations.push(...manifest.combinations.map((row) => readCombinations(row, root, folder)));
    models.push(...manifest.models.map((row) => readModel({ root, libraries }, folder, row)));
  }
  checkUniqueNames(
    models,
    proofRows.map(({ row }) => row),
    combinations,
  );
  const mutantEntries = mutantManifests.flatMap((path) =>
    readMutants(path).map((row) => ({ path, row })),
  );
  const proofs = proofRows.map(({ row, folder }) =>
    readProof(row, { root, folder, libraries, mutants: mutantEntries.map((each) => each.row) }),
  );
  if (loadedConfig.declinesCommunity) {
    for (const module of new Set(
      [...models, ...proofs, ...combinations].map((each) => each.module),
    ))
      rejectCommunityNeeds({ module, libraryPaths: libraries }, '`community: false`');
  }
  const mutants = mutantEntries
    .filter(({ row }) => !proofs.some(({ name }) => name === row.killedBy))
    .map(({ path, row }) => resolveMutant(root, path, row, models));
  const harnesses = harnessesOf(loadedConfig);
  const races = (config.races ?? []).map((entry) => declaredRaces(root, entry));
  for (const { path } of races) requireBinding(path);
  requireOwnNames(races, [...models, ...proofs, ...combinations, ...harnesses, ...config.clusters]);
  const { timeoutMs, memoryMb, seed, parallel } = config;
  const usedFiles = new Set([
    ...[...models, ...proofs, ...combinations].map(({ cfg }) => resolve(cfg)),
    ...config.clusters.flatMap(clusterCfgs).map((path) => resolve(root, path)),
    ...mutantManifests,
  ]);
  const folders = config.specDirectories.map(({ specs }) => resolve(root, specs));
  return {
    root,
    directories: config.specDirectories.map((entry) =>
      describeDirectory(root, entry, usedFiles, folders),
    ),
    settingsFiles: [
      loadedConfig.path,
      ...folders.map((folder) => join(folder, 'models.json')),
      ...mutantManifests,
    ],
    gaps: { ...config.gaps, baseline: readBaseline(baselinePathOf(loadedConfig.path)) },
    libraries,
    limits: { timeoutMs, memoryMb },
    seed,
    parallel,
    models,
    mutants,
    sampledMutants: config.sampleMutants === true ? 12 : Number(config.sampleMutants ?? 0),
    proofs,
    combinations,
    harnesses,
    races,
    clusters: config.clusters,
    checker: config.checker,
    tierCommands: config.tierCommands,
    tierDescriptions: config.tierDescriptions,
  };
}

function requireBinding(path: string): void {
  if (!existsSync(path))
    throw new UsageError('no-binding', `there is no binding ${path}`, 'Correct the config.');
}

function clusterCfgs({ config, rules }: DeclaredCluster): string[] {
  return [config ?? rules?.replace(/(\.tla)?$/, '.cfg') ?? []].flat();
}

function describeDirectory(
  root: string,
  { specs, binding = [], exec, harness, code = [] }: Config['specDirectories'][number],
  usedFiles: ReadonlySet<string>,
  specFolders: readonly string[],
): SpecDirectory {
  const folder = resolve(root, specs);
  const bindings = [binding].flat().map((path) => resolve(root, path));
  if (code.length > 0 && bindings.length === 0 && (exec ?? harness) === undefined)
    throw new UsageError(
      'no-binding',
      `the config names the \`code\` of ${specs}, but nothing that runs it`,
      "Add `binding: 'FILE'` beside `code` in bisim.config.ts. To check only the spec, remove `code`.",
    );
  const unused = readdirSync(folder).filter((name) => !usedFiles.has(join(folder, name)));
  const nested = nestedCfgs(folder, specFolders)
    .filter((path) => !usedFiles.has(path))
    .map((path) => portablePath(folder, path));
  return {
    specDirectory: portablePath(root, folder),
    bindings,
    exec,
    code,
    unlistedCfgs: [...unused.filter((name) => name.endsWith('.cfg')), ...nested].sort(),
    unlistedMutants: unused.includes('mutants.json'),
  };
}

function harnessesOf({ root, config }: LoadedConfig): DeclaredHarness[] {
  const names = new Set<string>();
  return config.specDirectories.flatMap(({ specs, harness }) => {
    if (harness === undefined) return [];
    const path = requireFile(resolve(root, harness), 'harness', 'Correct the config.');
    const { name } = parse(path);
    if (names.has(name)) {
      const hint = 'Give each spec directory a harness file with a name of its own.';
      throw new UsageError('twin-model', `two harnesses are called ${name}`, hint);
    }
    names.add(name);
    return { name, specDirectory: portablePath(root, resolve(root, specs)), path };
  });
}

function readModel(
  context: Pick<Project, 'root' | 'libraries'>,
  folder: string,
  row: ModelRow,
): Model {
  const { root, libraries } = context;
  const { name, module, cfg } = listedModel(folder, row);
  if (!existsSync(cfg)) {
    throw new UsageError('no-cfg', `${name}: there is no ${cfg}`, 'Correct models.json.');
  }
  requireSpec(module);
  let closure: SpecClosure | undefined;
  let hash: string | undefined;
  let positionedHash: string | undefined;
  let version: StampedFiles | undefined;
  const readClosure = (): SpecClosure => (closure ??= specClosure(module, libraries));
  const readVersion = (): StampedFiles => (version ??= stamped([...readClosure().files, cfg]));
  const hashAfterStamp = (reduce: typeof significantText): string => {
    readVersion();
    return modelHash(context, { module, cfg }, reduce);
  };
  // Reading the modules of every model takes seconds in a large project, so it waits for their use.
  return {
    name,
    row,
    specDirectory: portablePath(root, folder),
    module,
    cfg,
    ...(isReplayed(row) && { isBindingUnloaded: true }),
    get closure() {
      return readClosure();
    },
    get version() {
      return readVersion();
    },
    get hash() {
      return (hash ??= hashAfterStamp(significantText));
    },
    get positionedHash() {
      return (positionedHash ??= hashAfterStamp(positionedText));
    },
  };
}

/** Hashes a model's current modules and cfg, without comments. Recorded graphs store this hash. */
export function modelHash(
  { root, libraries }: Pick<Project, 'root' | 'libraries'>,
  { module, cfg }: Pick<Model, 'module' | 'cfg'>,
  reduce = significantText,
): string {
  const { files } = specClosure(module, libraries, reduce);
  const read = (path: string): string =>
    reduce(readFileSync(path, 'utf8'), { isCfg: path === cfg });
  return hashParts([basename(module), hashFiles(root, [...files, cfg], read)]);
}

function checkUniqueNames(
  models: readonly Model[],
  proofs: readonly ProofRow[],
  combinations: readonly DeclaredCombinations[],
): void {
  const seen = new Set<string>();
  for (const { name } of models) {
    if (seen.has(name)) {
      throw new UsageError('twin-model', `two models are called ${name}`, 'Rename one cfg.');
    }
    seen.add(name);
  }
  for (const { name } of proofs) {
    if (seen.has(name)) {
      const message = `another model or proof is called ${name}`;
      throw new UsageError('twin-model', message, 'Rename the proof.');
    }
    seen.add(name);
  }
  for (const { name } of combinations) {
    if (seen.has(name)) {
      const message = `another entry of models.json is called ${name}`;
      throw new UsageError('twin-model', message, 'Rename the combinations.');
    }
    seen.add(name);
  }
}

function resolveMutant(
  root: string,
  manifestPath: string,
  row: MutantRow,
  models: readonly Model[],
): Mutant {
  const findModel = (name: string): Model => {
    const found = models.filter((model) => model.name === name || model.row.model === name);
    const [model] = found;
    if (model !== undefined && found.length === 1) return model;
    throw new UsageError(
      'no-model',
      `${relative(root, manifestPath)}: ${row.id} names ${name}, but ${found.length} models have that name`,
      'Name a cfg listed in models.json, without its extension.',
    );
  };
  const kind = row.file.endsWith('.tla') ? 'spec' : 'code';
  const model = findModel(row.killedBy);
  if (row.tier !== undefined) {
    const message = `${relative(root, manifestPath)}: ${row.id} runs in the tier of its model ${model.name}`;
    throw new UsageError('bad-table', message, 'Remove `tier`, which is for mutants of proofs.');
  }
  if (model.row.mode === 'guided' || model.row.mode === 'search') {
    const message = `${relative(root, manifestPath)}: ${row.id} cannot be killed by ${model.name}, which is only sampled`;
    throw new UsageError('guided-mutant', message, 'Set killedBy to a model that TLC can finish.');
  }
  return { row, kind, model, control: findModel(row.control) };
}
