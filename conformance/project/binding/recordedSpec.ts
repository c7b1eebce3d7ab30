/**
 * A binding for trace validation only. It describes how recordings map to a spec, and has no
 * functions to call, so only `bisim validate` accepts it.
 */
import type { Binding, SpecSetting } from './binding.ts';

/** A spec with trace validation settings but no code, for programs in any language. */
export interface RecordedSpec extends Pick<Binding<never>, SpecSetting> {
  /** Distinguishes this from a binding whose functions are missing by mistake. */
  readonly records: true;
  /**
   * The constants that each run's header may set, in place of the cfg; true for all of them. The
   * program is then checked against its own values. Default: none.
   */
  readonly runConstants?: boolean | readonly string[];
}

/** Defines a {@link RecordedSpec}. Returns its argument unchanged and exists for type checking. */
export function defineRecordedSpec(spec: RecordedSpec): RecordedSpec {
  return spec;
}

export function isRecordedSpec(value: unknown): value is RecordedSpec {
  if (typeof value !== 'object' || value === null) return false;
  const { spec, records } = value as Record<string, unknown>;
  return typeof spec === 'string' && records === true;
}
