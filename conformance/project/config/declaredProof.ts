/**
 * The proofs declared in models.json, each with the mutants that it must kill. A mutant's `control`
 * names the check that must pass without the mutation.
 */
import { join, relative, resolve } from 'node:path';
import { includesModule, moduleFile, specClosure } from '../../tla/modules/specClosure.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { requireFile } from './specFiles.ts';
import type { MutantRow, ProofRow } from './manifests.ts';

export interface DeclaredProof {
  /** Unique among proofs and models. */
  readonly name: string;
  /** The entry as written in models.json. */
  readonly row: ProofRow;
  /** The spec directory, relative to the root. */
  readonly specDirectory: string;
  readonly module: string;
  readonly cfg: string;
  readonly mutants: readonly MutantRow[];
}

interface ProofContext {
  readonly root: string;
  readonly folder: string;
  readonly libraries: readonly string[];
  /** All mutants of the project. */
  readonly mutants: readonly MutantRow[];
}

export function readProof(row: ProofRow, context: ProofContext): DeclaredProof {
  const { root, folder, libraries } = context;
  const { name } = row;
  const hint = `Correct the proof ${name} in models.json.`;
  const module = requireFile(moduleFile(folder, row.module), 'TLA+ module', hint);
  const cfg = requireFile(join(folder, row.cfg), 'cfg', hint);
  const specModules = specClosure(module, libraries);
  const mutants = context.mutants.filter(({ killedBy }) => killedBy === name);
  for (const { id, file, control } of mutants) {
    if (!includesModule(specModules, resolve(root, file))) {
      const message = `${id}: ${file} is not part of the proof ${name}`;
      throw new UsageError(
        'not-part-of-model',
        message,
        'Correct file or killedBy in mutants.json.',
      );
    }
    if (control !== name) {
      const message = `${id}: a mutant that a proof kills must name the same proof as its control`;
      throw new UsageError('no-model', message, `Set control to ${name} in mutants.json.`);
    }
  }
  return { name, row, specDirectory: relative(root, folder), module, cfg, mutants };
}
