import { relative, sep } from 'node:path';
import { projectRoot } from '../project/config/specFiles.ts';
import type { TraceModel } from '../project/config/traceModel.ts';
import type { SavedModel } from './schemas/scenario.ts';
import { writtenModel } from '../project/config/flagModel/store.ts';
import { writtenModules } from '../tla/modules/extendedCopy.ts';

/** The model and code in which a failure was found. Paths are absolute. */
export interface FailureOrigin extends SavedModel {
  /** The command of the adapter, if the code under test runs in one. */
  readonly exec?: string | undefined;
  /** The directory in which the adapter runs, if it is not the working directory. */
  readonly execDirectory?: string | undefined;
}

interface ModelFiles {
  readonly module: string;
  readonly cfg: string;
  readonly libraryPaths: readonly string[];
}

export function originOf(files: ModelFiles): FailureOrigin {
  const { module, libraryPaths } = writtenModules(files);
  return { spec: module, ...writtenModel(files.cfg), libraries: libraryPaths };
}

/** What a trace that is saved in `cwd` says about its origin. */
export function traceModelOf(origin: FailureOrigin, cwd: string): TraceModel {
  const { spec, cfg, flags, libraries = [], seed, constants, invariants, isUnconstrained } = origin;
  // Other folders, such as those in the cache, exist only on this machine.
  const root = projectRoot(cwd) + sep;
  const own = libraries.filter((each) => each.startsWith(root)).map((each) => relative(cwd, each));
  return {
    spec: relative(cwd, spec),
    cfg: relative(cwd, cfg),
    flags,
    settings: {
      libraries: own.length > 0 ? own : undefined,
      seed,
      constants,
      invariants,
      isUnconstrained,
    },
  };
}
