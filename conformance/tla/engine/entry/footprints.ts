/** The parts of a state that an action reads and writes, and values that are only partly known. */
export type { Part, Read, Write } from '../footprint/branch.ts';
export { footprintsOf, type Footprints } from '../footprint/footprints.ts';
export {
  back,
  front,
  functionOf,
  isKnown,
  join,
  keeperOfUnwritten,
  mayEqual,
  mayHavePath,
  mayOverlap,
  meet,
  meetAt,
  putAt,
  skeletonOf,
  textOfPartial,
  unknown,
  valueAt,
  type PartialValue,
} from '../footprint/partialValue.ts';
