/**
 * Reads the mapping from a translation to its algorithm that the PlusCal translator computes
 * (`TLAtoPCalMapping`). It prints one row for each line of the translation:
 *
 *     line 42:  [11  13]  ((-(5, 37)  [14  21]  ((-(5, 42)[22--26](5, 46)-))  (5, 49)-))
 *
 * Columns 11 to 13 hold generated text. A group follows that stands for the statement from (5, 37) to
 * (5, 49) of the algorithm. It has more generated text, and in columns 22 to 26 a token of the
 * algorithm. All numbers start at 0, and ends are exclusive.
 */

export interface Position {
  readonly line: number;
  readonly column: number;
}

export interface Region {
  readonly begin: Position;
  readonly end: Position;
}

export interface MappingNode {
  /** Undefined for the root, which stands for the whole algorithm. */
  readonly parent: MappingGroup | undefined;
  /** Undefined for generated text and for the root. */
  region: Region | undefined;
}

/** Its leaves are those from `firstLeaf` to `lastLeaf`. */
export interface MappingGroup extends MappingNode {
  readonly children: MappingNode[];
  readonly firstLeaf: number;
  lastLeaf: number;
}

/** A piece of one line of the translation. */
export interface MappingLeaf extends MappingNode {
  readonly parent: MappingGroup;
  readonly index: number;
  readonly from: number;
  to: number;
}

export interface TranslatorMapping {
  readonly leaves: readonly MappingLeaf[];
  readonly leavesByLine: readonly (readonly MappingLeaf[])[];
}

const place = String.raw`\((\d+), (\d+)\)`;
const token = new RegExp(String.raw`^\(\(-${place}\[(\d+)--(\d+)\]${place}-\)\)$`);
const opening = new RegExp(String.raw`^\(\(-${place}$`);
const closing = new RegExp(String.raw`^${place}-\)\)$`);

const numbersIn = (pattern: RegExp, text: string): number[] | undefined =>
  pattern.exec(text)?.slice(1).map(Number);
const positionAt = (numbers: readonly number[], index: number): Position => ({
  line: numbers[index]!,
  column: numbers[index + 1]!,
});

/** Other lines of `printed`, and objects that this does not know, are skipped. */
export function readMapping(printed: string): TranslatorMapping {
  const leaves: MappingLeaf[] = [];
  const newGroup = (parent?: MappingGroup, begin?: Position): MappingGroup => ({
    parent,
    region: begin && { begin, end: begin },
    children: [],
    firstLeaf: leaves.length,
    lastLeaf: Infinity,
  });
  let group = newGroup();
  const addLeaf = (from: number, to: number, region?: Region): void => {
    const leaf = { parent: group, region, index: leaves.length, from, to };
    leaves.push(leaf);
    group.children.push(leaf);
  };
  const read = (item: string): void => {
    let numbers: number[] | undefined;
    if ((numbers = numbersIn(token, item))) {
      const region = { begin: positionAt(numbers, 0), end: positionAt(numbers, 4) };
      addLeaf(numbers[2]!, numbers[3]!, region);
    } else if ((numbers = numbersIn(opening, item))) {
      // The translator encloses everything in a group at (0, 0), which the root replaces.
      if (numbers.every((each) => each === 0)) return;
      const inner = newGroup(group, positionAt(numbers, 0));
      group.children.push(inner);
      group = inner;
    } else if ((numbers = numbersIn(closing, item)) && group.parent && group.region) {
      group.region = { begin: group.region.begin, end: positionAt(numbers, 0) };
      group.lastLeaf = leaves.length - 1;
      group = group.parent;
    } else if (/^\[\d+$/.test(item)) addLeaf(Number(item.slice(1)), Infinity);
    else if (/^\d+\]$/.test(item) && leaves.length > 0) leaves.at(-1)!.to = Number.parseInt(item);
  };
  const leavesByLine = [...printed.matchAll(/^line \d+:(.*)/gm)].map(([, row]) => {
    const start = leaves.length;
    for (const item of row!.trim().split('  ')) read(item);
    return leaves.slice(start);
  });
  return { leaves, leavesByLine };
}
