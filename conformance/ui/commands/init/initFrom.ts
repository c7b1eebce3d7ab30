/**
 * Implements `bisim init --from`, which sets up a project for the user's own spec: its types, a
 * binding skeleton, a test and a row in models.json. A spec outside the project is copied into it,
 * because CI sees only the project.
 *
 * Invariant: the only existing file that is changed is models.json, which gains one row.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, join, posix, relative, resolve, sep } from 'node:path';
import { readModels } from '../../../project/config/manifests.ts';
import {
  librariesOf,
  projectRoot,
  specFiles,
  type SpecFiles,
  type SpecFilesRequest,
} from '../../../project/config/specFiles.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { configNames } from '../../../base/io/configNames.ts';
import { specClosure } from '../../../tla/modules/specClosure.ts';
import { withoutComments } from '../../../tla/modules/specText.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { parseCfg, type Cfg } from '../../../tla/spec/cfg.ts';
import { readCfgText } from '../../../tla/tlc/cfgText.ts';
import { communityModules } from '../../../tla/tlc/communityModules.ts';
import { readHeader } from '../../../checks/types/staleTypes.ts';
import { inferTypes, typesText } from '../../../checks/types/typesOf.ts';
import { quoteString } from '../../../checks/types/typeText.ts';
import { writeAtomically } from '../../../checks/types/writeTypes.ts';
import { configText, specDirectoryText } from './configText.ts';
import { pureSkeleton, runningSkeleton, testSkeleton } from './bindingSkeleton.ts';
import { findSources } from './hostProject.ts';
import {
  exists,
  isInside,
  layoutOf,
  writeProject,
  type InitOptions,
  type ProjectContent,
} from './init.ts';
import type { FlagModelRequest } from '../../../project/config/flagModel/modelFlags.ts';
import { writtenModel } from '../../../project/config/flagModel/store.ts';
import { writtenModule } from '../../../tla/modules/extendedCopy.ts';

export interface InitFromOptions extends Omit<InitOptions, 'kind'> {
  readonly spec: string;
  readonly cfg?: string | undefined;
  readonly modelFlags?: FlagModelRequest | undefined;
  readonly libraries?: readonly string[] | undefined;
  readonly community?: boolean | undefined;
  /** Whether to write a running binding instead of a pure one. */
  readonly isRunning: boolean;
  readonly signal: AbortSignal;
}

const pathFrom = (folder: string, path: string): string =>
  relative(folder, path).split(sep).join('/') || '.';

const pureNote =
  'The binding is for pure functions. For a class with state, promises or timers, delete the binding and its test, and run init again with --async.';

export async function initFrom(options: InitFromOptions): Promise<Outcome> {
  const { spec, cfg: cfgPath, libraries, community, isRunning, cwd, signal } = options;
  const layout = layoutOf(options);
  const { host, runner, bindingFolder, importExtension } = layout;
  const { folder } = host;
  // A spec from elsewhere may use the libraries of the project that it joins.
  const isForeign = projectRoot(dirname(resolve(cwd, spec))) !== folder;
  const projectLibraries = isForeign ? await librariesOf(folder) : [];
  const source = await lastingFiles(folder, {
    modelFlags: options.modelFlags,
    spec,
    community,
    from: cwd,
    ...(cfgPath !== undefined && { cfg: cfgPath }),
    libraries: [...(libraries ?? []), ...projectLibraries],
  });
  const types = await inferTypes(source, { signal });
  if (types.actions.length === 0) {
    const message = `${types.module} has no actions to bind: ${types.noActions ?? 'Next is empty'}`;
    throw new UsageError('no-actions', message, 'Run bisim check on the spec first.');
  }
  const downloaded = community ? await communityModules() : undefined;
  const { files, copies } = placeSpec(source, resolve(cwd, spec), folder, downloaded);
  const cfg = parseCfg(readCfgText(source.cfg), source.cfg);
  const row = modelRow(files, cfg);
  const specs = pathFrom(folder, dirname(files.module));
  const name = types.module
    .replace(/^MC(?=[A-Za-z])/, '')
    .replace(/^[A-Z]+/, (s) => s.toLowerCase());
  const typesPath = posix.join(specs, `${types.module}.types.ts`);
  const bindingPath = `${bindingFolder}/${name}Binding.ts`;
  const modelsPath = posix.join(specs, 'models.json');
  const existingModels = exists(join(folder, modelsPath));
  const changedModels = existingModels ? withRow(join(folder, modelsPath), row) : undefined;
  const config = configNames.find((each) => exists(join(folder, each)));
  const specDirectory = specDirectoryText(specs, bindingPath, findSources(host));
  const ownLibraries = files.libraryPaths.filter((each) => each !== downloaded);
  const settings = [
    ...(ownLibraries.length > 0
      ? [
          `libraries: [${ownLibraries.map((each) => quoteString(pathFrom(folder, each))).join(', ')}]`,
        ]
      : []),
    ...(community ? ['community: true'] : []),
  ];
  const hasProperty = cfg.invariants.length + cfg.properties.length > 0;
  const accepted = hasProperty ? [] : ["'no-property': 'the cfg has no INVARIANT or PROPERTY yet'"];
  const typesFile = join(folder, typesPath);
  const keepsTypes = exists(typesFile) && readHeader(readFileSync(typesFile, 'utf8')) !== undefined;
  const paths = { name, spec: pathFrom(folder, files.module), cfg: pathFrom(folder, files.cfg) };
  const suite = testSkeleton(`./${name}Binding.ts`, row.mode === 'guided');
  const content: ProjectContent = {
    files: {
      ...copies,
      [bindingPath]: (isRunning ? runningSkeleton : pureSkeleton)(types, {
        ...paths,
        typesImport: `../${typesPath.replace(/\.ts$/, importExtension)}`,
      }),
      ...(runner === undefined && { [`test/${name}.test.ts`]: suite }),
      ...(!existingModels && { [modelsPath]: `${JSON.stringify({ models: [row] }, null, 2)}\n` }),
      ...(config === undefined && {
        'bisim.config.ts': configText(
          [`specDirectories: [${specDirectory}]`, ...settings],
          accepted,
        ),
      }),
    },
    laterFiles: keepsTypes ? [] : [typesPath],
    // The header of the types holds hashes of the spec's files in their final place.
    finish: () => {
      if (!keepsTypes) writeAtomically(typesFile, typesText(types, files, { out: typesFile }));
      // It is read again, because another run may have added its own row meanwhile.
      const text = existingModels ? withRow(join(folder, modelsPath), row) : undefined;
      if (text !== undefined) writeAtomically(join(folder, modelsPath), text);
    },
    isAddition: true,
    isSkeleton: true,
    notes: [
      ...(Object.keys(copies).length > 0 ? [`The spec was copied into ${specs}.`] : []),
      ...(changedModels === undefined ? [] : [`${modelsPath} has a new row: ${row.model}`]),
      ...(keepsTypes ? [`${typesPath} is kept: bisim types updates it`] : []),
      ...(config === undefined
        ? []
        : [
            `${config} is kept: unless it covers ${specs}, add ${[`${specDirectory} to its spec directories`, ...settings].join(', and ')}`,
          ]),
      ...(row.mode === 'guided'
        ? [
            'With SYMMETRY or VIEW in the cfg, the code is checked on a sample of paths, not on every transition.',
          ]
        : []),
      ...types.unknown.map((each) => `type not inferred, using TlaValue: ${each}`),
      ...(isRunning ? [] : [pureNote]),
      `The test fails until you have replaced each todo(…) in ${bindingPath}.`,
    ],
    bisimCommands: [`replay ${bindingPath}`, 'verify'],
  };
  return writeProject(options, content, layout);
}

/** A project's model is a file, so one from flags is saved: beside the spec, or among its copies. */
async function lastingFiles(folder: string, request: SpecFilesRequest): Promise<SpecFiles> {
  const { saved, ...files } = await specFiles(request);
  if (saved !== undefined)
    return {
      ...files,
      module: saved.module,
      cfg: saved.cfg,
      name: basename(saved.cfg, '.cfg'),
      libraryPaths: saved.libraries,
    };
  if (writtenModel(files.cfg).flags === undefined) return files;
  const module = writtenModule(files.module);
  const home = isInside(folder, module) ? dirname(module) : join(folder, 'specs');
  const saveConfig = join(home, `MC${basename(files.module, '.tla')}.cfg`);
  return lastingFiles(folder, { ...request, modelFlags: { ...request.modelFlags, saveConfig } });
}

/** Returns the spec's files as the project will have them, and the copies that this needs. */
function placeSpec(
  source: SpecFiles,
  spec: string,
  folder: string,
  downloaded: string | undefined,
): { readonly files: SpecFiles; readonly copies: Readonly<Record<string, Buffer>> } {
  const copyOf = (path: string): string => join(folder, 'specs', basename(path));
  if ([spec, source.module, source.cfg].every((path) => isInside(folder, path)))
    return { files: source, copies: {} };
  const paths = specClosure(source.module, source.libraryPaths, withoutComments)
    .files.filter((path) => dirname(path) !== downloaded)
    .concat(source.cfg)
    // A module that another model has brought into the project is shared with it.
    .filter(
      (path) => !exists(copyOf(path)) || !readFileSync(path).equals(readFileSync(copyOf(path))),
    );
  return {
    files: {
      ...source,
      module: copyOf(source.module),
      cfg: copyOf(source.cfg),
      libraryPaths: downloaded === undefined ? [] : [downloaded],
    },
    copies: Object.fromEntries(
      paths.map((path) => [`specs/${basename(path)}`, readFileSync(path)]),
    ),
  };
}

interface ModelRow {
  readonly model: string;
  readonly cfg: string;
  readonly mode: 'check' | 'liveness' | 'guided';
  readonly replay: boolean;
}

function modelRow({ module, cfg: cfgPath, name }: SpecFiles, cfg: Cfg): ModelRow {
  const moduleName = basename(module, '.tla');
  const isNamedAfterModule = name === moduleName || name.startsWith(`${moduleName}-`);
  // A graph that merges states cannot be replayed.
  const mergesStates = (cfg.symmetry ?? cfg.view) !== undefined;
  return {
    model: isNamedAfterModule ? name : `${moduleName}-${name}`,
    cfg: pathFrom(dirname(module), cfgPath),
    mode: mergesStates ? 'guided' : cfg.properties.length > 0 ? 'liveness' : 'check',
    replay: true,
  };
}

/**
 * Returns the text of a models.json with the row added, or undefined if it lists the model already.
 * The row is inserted as text, so that the rest keeps its layout.
 */
function withRow(path: string, row: ModelRow): string | undefined {
  const { models } = readModels(path);
  if (models.some(({ model, cfg }) => model === row.model || cfg === row.cfg)) return undefined;
  const text = readFileSync(path, 'utf8');
  const start = /(?<!\\)"models"\s*:\s*\[/.exec(text);
  if (start === null)
    throw new UsageError('manifest', `${path} has no list "models"`, 'Add "models": [] to it.');
  const end = start.index + start[0].length;
  const newline = text.includes('\r\n') ? '\r\n' : '\n';
  const rowText = JSON.stringify(row, null, 2).replaceAll('\n', `${newline}    `);
  const separator = models.length > 0 ? ',' : `${newline}  `;
  return `${text.slice(0, end)}${newline}    ${rowText}${separator}${text.slice(end)}`;
}
