// Builds the requests for the proofs that models.json lists, and for their imports.

import { UsageError } from '../../base/errors/usageError.ts';
import type { ListedProof } from '../../project/config/declaredProof.ts';
import type { SpecSource } from '../../tla/spec/loadSpec.ts';
import { loadInput } from './loadInput.ts';
import {
  checkFormulaNames,
  defaultProperties,
  requireKnown,
  type ImportedProof,
  type ProofRequest,
} from './request.ts';
import { readHints } from './storedHints.ts';

export async function listedRequest(
  { module, cfg, row, imports }: ListedProof,
  source: Omit<SpecSource, 'module'>,
): Promise<ProofRequest> {
  const input = await loadInput({ ...source, module }, cfg, row.assume);
  const { invariant, lemmas, any, uses, rlimit } = row;
  const invariants = [invariant];
  const properties = row.properties ?? defaultProperties(input, invariants);
  const request = { ...input, invariants, lemmas, properties, scope: { any }, uses, rlimit };
  return withImports(request, imports);
}

async function loadImport(proof: ListedProof, source: SpecSource): Promise<ImportedProof> {
  const { name, any } = proof.row;
  try {
    // Even for a mutant, the import is the proof as listed. The queries that differ do not match.
    const request = await listedRequest(proof, { ...source, modules: [] });
    checkFormulaNames(request);
    requireKnown(
      any,
      request.cfg.constants.map((each) => each.name),
      'a constant of the cfg',
    );
    return { ...request, name, hints: readHints(request) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const message = `the proof ${name} cannot be imported: ${error.message}`;
    throw new UsageError('import', message, `Correct the proof ${name} in models.json.`, error);
  }
}

/** Adds the proofs, with those of their invariants and lemmas that the spec has by the same name. */
export async function withImports(
  request: ProofRequest,
  proofs: readonly ListedProof[],
): Promise<ProofRequest> {
  if (proofs.length === 0) return request;
  const byName = new Map<string, ImportedProof>();
  for (const proof of proofs) {
    const loaded = await loadImport(proof, request.source);
    for (const each of [...(loaded.imports ?? []), loaded]) byName.set(each.name, each);
  }
  const imports = [...byName.values()];
  const merged = (field: 'invariants' | 'lemmas'): string[] => {
    const inherited = imports.flatMap(({ syntax, [field]: names = [] }) =>
      names.filter((name) => request.syntax.homeModule(name) === syntax.homeModule(name)),
    );
    return [...new Set([...inherited, ...(request[field] ?? [])])];
  };
  const [invariants, lemmas] = [merged('invariants'), merged('lemmas')];
  return { ...request, imports, invariants, lemmas, ownInvariants: request.invariants };
}
