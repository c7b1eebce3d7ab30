/** The modules of the pinned release of the CommunityModules, each with the others that it imports. */
export const communityImports: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    BagsExt: ['Folds'],
    Bitwise: [],
    Combinatorics: [],
    CSV: [],
    DifferentialEquations: [],
    DyadicRationals: ['FiniteSetsExt'],
    FiniteSetsExt: ['Folds', 'Functions'],
    Folds: [],
    Functions: ['Folds'],
    Graphs: ['SequencesExt'],
    GraphViz: [],
    HTML: ['SequencesExt'],
    IOUtils: [],
    Json: [],
    Relation: [],
    SequencesExt: ['FiniteSetsExt', 'Folds', 'Functions'],
    ShiViz: ['Json'],
    Statistics: [],
    SVG: [],
    UndirectedGraphs: ['Folds', 'SequencesExt'],
    VectorClocks: ['Functions'],
  }),
);

/** TLCExt was one of them until it moved into TLC. */
export const isCommunityModule = (name: string): boolean =>
  communityImports.has(name) || name === 'TLCExt';

/** The operators of SequencesExt that its stand-in lacks. */
export const furtherSequenceOperators: readonly string[] = [
  'AllSubSeqs',
  'CommonPrefixes',
  'FlattenSeq',
  'FoldLeft',
  'FoldLeftDomain',
  'FoldRight',
  'FoldRightDomain',
  'FoldSeq',
  'IndexFirstSubSeq',
  'Interleave',
  'LongestCommonPrefix',
  'Prefixes',
  'RemoveFirst',
  'RemoveFirstMatch',
  'ReplaceAllSubSeqs',
  'ReplaceFirstSubSeq',
  'ReplaceSubSeqAt',
  'SelectInSeq',
  'SelectInSubSeq',
  'SelectLastInSeq',
  'SelectLastInSubSeq',
  'SetToAllKPermutations',
  'SetToSeq',
  'SetToSeqs',
  'SetToSortSeq',
  'Snoc',
  'SubSeqs',
  'Suffixes',
  'Zip',
];
