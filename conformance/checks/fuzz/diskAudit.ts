/**
 * Notices state that survives a restart although a real crash would lose it. A disk holds its values
 * by reference, so that it can hold a library's in-memory store. Looking into them is slow, so only
 * the first writes and stops are audited.
 */
import { inspect } from 'node:util';
import { gap, type Gap } from '../../base/verdict/findings.ts';

const auditedWritesMax = 500;
const auditedStopsMax = 60;
const referenceDepthMax = 3;
const copyAdvice =
  'Copy plain data to and from the disk: disk.set(key, structuredClone(state)), structuredClone(disk.get(key)).';

const contentOf = (value: unknown): string =>
  inspect(value, { depth: 6, maxArrayLength: null, maxStringLength: null, customInspect: false });

function refersTo(value: unknown, targets: readonly unknown[], depth = 0): boolean {
  if (Object(value) !== value) return false;
  if (targets.includes(value)) return true;
  if (depth === referenceDepthMax || ArrayBuffer.isView(value)) return false;
  return Object.values(Object.getOwnPropertyDescriptors(value)).some((property) =>
    refersTo(property.value, targets, depth + 1),
  );
}

/** Returns undefined for plain data. An object with methods of its own may buffer its writes. */
function describeStore(value: unknown): string | undefined {
  const { name = 'Object' } =
    (Object(value) as { constructor?: { name?: string } }).constructor ?? {};
  if (Object(value) !== value || ArrayBuffer.isView(value)) return undefined;
  if (!['Object', 'Array', 'Map', 'Set'].includes(name)) return `an instance of ${name}`;
  const hasMethods = Object.values(value as object).some((each) => typeof each === 'function');
  return hasMethods ? 'an object with methods' : undefined;
}

export class Disk extends Map<string, unknown> {
  readonly #audit: DiskAudit;
  /** The content of each value when it was last set, if that write was audited. */
  readonly #written = new Map<string, string | undefined>();

  constructor(audit: DiskAudit) {
    super();
    this.#audit = audit;
  }

  override set(key: string, value: unknown): this {
    this.#written.set(key, this.#audit.noteWrite(key, value, this.has(key)));
    return super.set(key, value);
  }

  hasChangedInPlace(key: string): boolean {
    const written = this.#written.get(key);
    return written !== undefined && written !== contentOf(this.get(key));
  }
}

export class DiskAudit {
  /** Whether a node's `start` is running. Its writes only set up the disk. */
  isStarting = false;
  #writes = 0;
  #stops = 0;
  #crashes = 0;
  /** The keys that nodes save by setting them again, as opposed to those of an in-memory store. */
  readonly #rewrittenKeys = new Set<string>();
  /** Each with a description of its value, if that is a store. */
  readonly #keysChangedInPlace = new Map<string, string | undefined>();
  readonly #keysWithNode = new Set<string>();
  #hasStopWritten = false;

  /** Returns the value's content, if the write is audited. */
  noteWrite(key: string, value: unknown, isRewrite: boolean): string | undefined {
    if (isRewrite && !this.isStarting) this.#rewrittenKeys.add(key);
    return (this.#writes += 1) <= auditedWritesMax ? contentOf(value) : undefined;
  }

  /** `volatile` lists the objects that end with the node. */
  noteStop(disk: Disk, volatile: readonly unknown[]): void {
    if (disk.size === 0 || (this.#stops += 1) > auditedStopsMax) return;
    for (const [key, value] of disk) {
      if (refersTo(value, volatile)) this.#keysWithNode.add(key);
      else if (disk.hasChangedInPlace(key)) this.#keysChangedInPlace.set(key, describeStore(value));
    }
  }

  /** Runs the `stop` handler of a node that has crashed. */
  watchCrash(disk: Disk, stop: () => void): void {
    if ((this.#crashes += 1) > auditedStopsMax) return stop();
    const before = contentOf(disk);
    stop();
    this.#hasStopWritten ||= contentOf(disk) !== before;
  }

  gaps(): Gap[] {
    const nodeGaps = [...this.#keysWithNode].map((name) =>
      gap('shared-state', `the disk holds the running node under the key ${name}`, {
        name,
        next: copyAdvice,
      }),
    );
    const unsavedGaps = [...this.#keysChangedInPlace].flatMap(([name, store]) => {
      if (this.#rewrittenKeys.has(name)) {
        const text = `nodes save ${name} with disk.set, but a change without it also reached the disk`;
        return gap('shared-state', text, { name, next: copyAdvice });
      }
      if (store === undefined) return [];
      const text = `the disk holds ${store} under the key ${name}, so whatever that buffers or caches survived each crash`;
      const next =
        'Create the store in `start`, over plain data on the disk, unless it keeps nothing volatile.';
      return gap('suspect-input', text, { name, next });
    });
    const stopGap = gap('shared-state', '`stop` writes to the disk of a crashed node', {
      name: 'stop',
      next: 'Write to the disk in the handlers, because a real crash runs no code.',
    });
    return [...nodeGaps, ...unsavedGaps, ...(this.#hasStopWritten ? [stopGap] : [])];
  }
}
