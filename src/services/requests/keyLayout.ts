/** The key layout that clients share with nodes, importable without the network code of a client. */
import { placeLength, placeLetters } from '../../storage/placement.ts';

export {
  indexMarksPrefix,
  fenceOf,
  guardOf,
  inTable,
  itemMark,
  keyInGroup,
  partitionOfKey,
  partitionPrefix,
  placeAfter,
  placedAfter,
  tableIdLength,
  tableOfKey,
} from '../../storage/placement.ts';

/** Whether a text is a key hash, or a prefix of one, and so a valid split point. */
export const isPlace = (text: string): boolean =>
  text.length > 0 &&
  text.length <= placeLength &&
  [...text].every((letter) => placeLetters.includes(letter));
