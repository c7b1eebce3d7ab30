/**
 * Ends a check before the heap is full, because V8 would then abort the process. Code that retains
 * memory reports roughly how much, and the heap is measured after every megabyte.
 */
import { machine } from './machine.ts';
import { ModelLimit } from '../errors/historyError.ts';

export class HeapLimit extends ModelLimit {
  constructor() {
    super('memory limit reached: the heap is nearly full');
  }
}

const megabyte = 2 ** 20;
/** Above this share of the limit, garbage is collected to learn how much is really in use. */
const collectAbove = 0.75;
/** Lower than `collectAbove`, so that a running check does not collect again at once. */
const stopAbove = 0.6;

let bytesUntilMeasurement = megabyte;

/** @throws {@link HeapLimit} if the heap is nearly full. */
export function noteRetained(bytes: number): void {
  bytesUntilMeasurement -= bytes;
  if (bytesUntilMeasurement > 0) return;
  bytesUntilMeasurement = megabyte;
  if (usedShare() < collectAbove) return;
  collectGarbage();
  if (usedShare() > stopAbove) throw new HeapLimit();
}

/**
 * Call before one step that allocates about this much, such as the parsing of a whole file.
 * @throws {@link HeapLimit} if the heap has no room for it.
 */
export function reserveHeap(bytes: number): void {
  if (!hasHeapFor(bytes)) throw new HeapLimit();
}

export function hasHeapFor(bytes: number): boolean {
  if (bytes < megabyte || usedShare(bytes) < collectAbove) return true;
  collectGarbage();
  return usedShare(bytes) < collectAbove;
}

/** Roughly how much heap it takes to parse this JSON, at these costs in bytes. */
export function parsingBytes(text: string, { comma = /,/g, item = 12, list = 96 } = {}): number {
  const count = (pattern: RegExp): number => {
    let matches = 0;
    while (pattern.test(text)) matches += 1;
    return matches;
  };
  const lists = count(/[[({]|(?<=\{)\}/g); // An empty object has spare slots, so it counts twice.
  // Small objects share their keys. A large one is a hash table.
  const hashedKeys = Math.max(0, count(/":/g) - 16 * lists);
  return text.length + item * count(comma) + list * lists + 128 * hashedKeys;
}

/** Undefined in a browser. Modules are loaded on demand, because a short check needs none. */
const nodeProcess = globalThis.process as NodeJS.Process | undefined;
let limitBytes: number | undefined;

/** Only the old generation counts: it is what overflows, and it can be smaller than the young one. */
function usedShare(extraBytes = 0): number {
  const v8 = nodeProcess?.getBuiltinModule('node:v8');
  if (v8 === undefined) return 0;
  limitBytes ??= configuredLimitBytes() ?? v8.getHeapStatistics().heap_size_limit;
  const oldSpaces = v8
    .getHeapSpaceStatistics()
    .filter((each) => !each.space_name.startsWith('new'));
  return oldSpaces.reduce((sum, each) => sum + each.space_used_size, extraBytes) / limitBytes;
}

function configuredLimitBytes(): number | undefined {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const flag = [...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  const { resourceLimits } = process.getBuiltinModule('node:worker_threads');
  const limitMb = flag === undefined ? resourceLimits.maxOldGenerationSizeMb : Number(flag);
  return limitMb ? limitMb * megabyte : undefined;
}

function collectGarbage(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--expose-gc');
  (process.getBuiltinModule('node:vm').runInNewContext('gc') as () => void)();
}

/** The default limit on a search's tables, which lie outside the heap. */
export function defaultSearchBytesMax(): number {
  return machine().memoryBytes / 4;
}
