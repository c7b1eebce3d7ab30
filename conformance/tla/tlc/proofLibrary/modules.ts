// The modules of the library of TLAPS, the TLA+ proof system: what each imports and exports, in any
// release since 1.4.4.

import { functionFolds } from '../javaDefinitions.ts';
import * as operators from './operators.ts';
import { pragmas } from './pragmas.ts';
import * as theorems from './theorems.ts';

export interface LibraryModule {
  readonly extends?: readonly string[];
  /** Standard modules that it uses without exporting them. */
  readonly uses?: readonly string[];
  readonly operators?: readonly string[];
  readonly theorems?: readonly string[];
}

const modules: Readonly<Record<string, LibraryModule>> = {
  TLAPS: { operators: pragmas, theorems: theorems.setTheory },
  Folds: { operators: operators.folds },
  FoldsTheorems: { extends: ['Folds', 'FiniteSets'], theorems: theorems.folds },
  Functions: {
    extends: ['Folds'],
    uses: ['Integers'],
    operators: [...operators.functions, ...functionFolds],
  },
  FunctionTheorems: {
    extends: ['Functions', 'Integers', 'FiniteSets'],
    theorems: theorems.functions,
  },
  NaturalsInduction: {
    extends: ['Integers'],
    operators: operators.naturalsInduction,
    theorems: theorems.naturalsInduction,
  },
  WellFoundedInduction: {
    extends: ['NaturalsInduction'],
    operators: operators.wellFoundedInduction,
    theorems: theorems.wellFoundedInduction,
  },
  FiniteSetTheorems: {
    extends: ['FiniteSets', 'Functions', 'WellFoundedInduction'],
    operators: operators.finiteSets,
    theorems: theorems.finiteSets,
  },
  FiniteSetsExtTheorems: {
    extends: ['FiniteSetsExt', 'FiniteSets', 'Integers'],
    theorems: theorems.finiteSetsExt,
  },
  SequenceTheorems: {
    extends: ['Sequences', 'Integers', 'Functions'],
    theorems: theorems.sequences,
  },
  SequenceOps: {
    extends: ['Sequences', 'Integers', 'Functions'],
    operators: operators.sequenceOps,
  },
  SequenceOpTheorems: {
    extends: ['SequenceOps', 'WellFoundedInduction'],
    operators: operators.sequenceInduction,
    theorems: theorems.sequencesExt,
  },
  SequencesExt: { extends: ['SequenceOps'], operators: operators.sequencesExt },
  SequencesExtTheorems: {
    extends: ['Sequences', 'SequencesExt', 'Functions', 'WellFoundedInduction'],
    operators: operators.sequenceInduction,
    theorems: theorems.sequencesExt,
  },
  BagsTheorems: {
    extends: ['Bags', 'TLAPS', 'FiniteSetTheorems', 'SequenceTheorems'],
    operators: operators.bags,
    theorems: theorems.bags,
  },
  FunctionsFork: { extends: ['Functions'] },
  FunctionForkTheorems: { extends: ['FunctionTheorems'] },
  SequencesExtFork: { extends: ['SequencesExt'] },
  SequencesExtForkTheorems: { extends: ['SequencesExtTheorems'] },
};

/** Each module of theorems has a `_proofs` variant that also includes the proofs. */
const proofVariants = Object.keys(modules)
  .filter((name) => /(?:Theorems|Induction)$/.test(name))
  .map((name): [string, LibraryModule] => [`${name}_proofs`, { extends: [name, 'TLAPS'] }]);

export const libraryModules: ReadonlyMap<string, LibraryModule> = new Map([
  ...Object.entries(modules),
  ...proofVariants,
]);
