/** The contract between `bisim validate --map FILE` and the user's mapping module. */
import { loadModule } from '../../base/userCode/loadModule.ts';
import { isPlainObject } from '../../base/collections/isObject.ts';
import { resemblesAny } from '../../base/text/closestName.ts';
import { headerFields } from './eventReader.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import type { Change } from './change.ts';
import type { OtlpRecord } from './otlp.ts';
import type { Side } from './times.ts';

type NamedValues = Readonly<Record<string, TlaValue>>;

/** An event with the fields of the recording format. Values may also use `Set` and `Map`. */
export interface MappedEvent {
  readonly action?: string | readonly string[];
  readonly args?: NamedValues | readonly NamedValues[];
  readonly changed?: Readonly<Record<string, TlaValue | Change>>;
  readonly partial?: boolean;
  readonly process?: string;
  readonly begin?: number | bigint;
  readonly end?: number | bigint;
  readonly clock?: number;
  readonly heardFrom?: Readonly<Record<string, number>>;
  /**
   * The log line to cite in reports, for an event that the mapping buffered and returns later.
   * Default: the current line.
   */
  readonly line?: number;
}

/** The header fields of the recording format. `process` defaults to the log's file name. */
export interface MappedHeader {
  readonly process?: string;
  readonly run?: string;
  readonly state?: NamedValues;
  readonly snapshot?: boolean;
  readonly constants?: NamedValues;
  /** Whether the lines of a process keep their order although their times overlap. */
  readonly sequential?: boolean;
}

/** Times may also be dates, and a field that is undefined counts as absent. */
type LooseEvent = {
  [K in keyof MappedEvent]: MappedEvent[K] | (K extends Side ? Date | string : never) | undefined;
};

type MappedItem = LooseEvent | { readonly header: MappedHeader } | undefined | null;

/**
 * An event, header fields, or an iterable of these. Null or an empty array skips a line on purpose.
 * Undefined skips it too, but is reported as a gap.
 */
export type MappedLine = MappedItem | Iterable<MappedItem>;

/**
 * The default export of a `--map` file, called with each non-blank line of a log. The file is
 * evaluated afresh for each log, so its variables can hold state. It may also export a constant `header`,
 * and a function `end` that returns the events still buffered when the log ends.
 */
export type LogMapping = (
  text: string,
  position: { readonly file: string; readonly line: number },
) => MappedLine;

/**
 * The export `otlp` of a `--map` file, called with each span and log record of OpenTelemetry's JSON.
 * An event has the record's `begin`, `end` and `process` unless it gives its own.
 */
export type OtlpMapping = (record: OtlpRecord, position: Parameters<LogMapping>[1]) => MappedLine;

export interface MappingModule {
  readonly path: string;
  readonly map?: LogMapping | undefined;
  readonly otlp?: OtlpMapping | undefined;
  readonly header?: unknown;
  readonly end?: (() => MappedLine) | undefined;
  /** The names of its other exports that may be a misnamed `header`, `end` or `otlp`. */
  readonly unreadExports?: readonly string[];
}

const interopExports = ['__esModule', 'module.exports'];

/** `end` takes no argument, and `header` is an object with some of the fields of a header. */
function mayBeMisnamed(name: string, value: unknown): boolean {
  if (resemblesAny(name, ['header', 'end', 'otlp'])) return true;
  if (typeof value === 'function') return value.length === 0;
  return isPlainObject(value) && headerFields.some((field) => field in value);
}

/** Loads a new instance of the mapping, which shares no variables with earlier ones. */
export async function loadMapping(path: string): Promise<MappingModule> {
  const exported: unknown = await loadModule(path, { alwaysTranspile: true });
  // CommonJS modules export the function itself.
  const {
    default: map = exported,
    header,
    end,
    otlp,
    ...others
  } = (exported ?? {}) as Record<string, unknown>;
  const next = 'Write `export default (text) => ({ action: … })`. See docs/bisim/logs.md.';
  if (typeof map !== 'function' && otlp === undefined)
    throw new UsageError('mapping', `the default export of ${path} is not a function`, next);
  for (const [name, value] of Object.entries({ end, otlp }))
    if (value !== undefined && typeof value !== 'function')
      throw new UsageError('mapping', `the export \`${name}\` of ${path} is not a function`, next);
  const unreadExports = Object.keys(others).filter(
    (name) => !interopExports.includes(name) && mayBeMisnamed(name, others[name]),
  );
  const functions = { map: typeof map === 'function' ? map : undefined, otlp, end };
  return { path, header, unreadExports, ...functions } as MappingModule;
}
