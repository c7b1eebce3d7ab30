/**
 * Converts a trace of states (in ITF, Apalache's Informal Trace Format, or in Bisim's NDJSON) into
 * a recording, the list of events that trace validation checks. The first state becomes the start,
 * and each later state becomes an event that sets the variables to its values.
 */
import type { NamedTrace } from '../../tla/graph/traces/traceFile.ts';
import { noteRetained } from '../../base/limits/heapLimit.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isModelValue, type TlaValue } from '../../tla/value/value.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { integerMax } from './decodeValue.ts';
import { encodeValue, type JsonValue } from './encodeValue.ts';
import type { EventReader } from './eventReader.ts';
import {
  citation,
  placeOfState,
  type RecordedChange,
  type Recording,
  type Values,
} from './recording.ts';
import { joinRemarks } from './remarks.ts';
import { UnreadFields } from './unreadFields.ts';

/** `declared` names the spec's constants, which the trace's `params` may give. */
export function stateRecording(
  trace: NamedTrace,
  file: string,
  declared: readonly string[] = [],
): Recording {
  const { length } = trace;
  const hasSpareArgs = hasPicks(trace);
  const stateAt = (k: number): Values => {
    const state = stateOf(trace, k);
    const place = citation(placeOfState(file, k));
    for (const [name, value] of state) assertIntegersFitTlc(value, `${place}: ${name}`);
    return state;
  };
  const events = Array.from({ length: length - 1 }, (_, i) => {
    noteRetained(1024);
    const step = trace.named[i];
    const changed = [...stateAt(i + 1)].map(([name, value]): [string, RecordedChange] => [
      name,
      { kind: 'is', value },
    ]);
    return {
      ...placeOfState(file, i + 1),
      clock: i + 1,
      process: file,
      actions: step === undefined ? [] : [step.action],
      args: step === undefined ? [] : [step.args],
      hasSpareArgs,
      changed: new Map(changed),
      partial: true,
    };
  });
  const start = { ...placeOfState(file, 0), values: stateAt(0) };
  const constants = constantsOf(trace, declared);
  const remarks = joinRemarks(gapsOf(trace, file, constants));
  const header = { file, process: file, run: undefined, constants, start };
  return { ...header, events, isOfStates: true, ...remarks };
}

/**
 * Like `stateRecording`, but passes each state through the user's mapping (`--map`), which `reader`
 * applies. The state is passed as JSON in the format of the mapping's own results, so that
 * `JSON.parse` is the identity mapping.
 */
export function mappedStateRecording(
  trace: NamedTrace,
  reader: EventReader,
  declared: readonly string[] = [],
): Recording {
  const json = (values: Values): JsonValue => encodeValue(Object.fromEntries(values), 'a state');
  const constants = constantsOf(trace, declared);
  function* lines(): Generator<string> {
    yield JSON.stringify({
      header: { state: json(stateOf(trace, 0)), constants: json(constants) },
    });
    for (let k = 1; k < trace.length; k++) {
      const step = trace.named[k - 1];
      const call = step && { action: step.action, args: json(step.args) };
      yield JSON.stringify({ ...call, changed: json(stateOf(trace, k)), partial: true });
    }
  }
  reader.restartLineNumbers(0);
  reader.lines(lines());
  reader.end();
  const recording = reader.recording();
  const hasSpareArgs = hasPicks(trace);
  return {
    ...recording,
    isOfStates: true,
    events: recording.events.map((event) => ({ ...event, hasSpareArgs })),
    ...joinRemarks([recording, ...gapsOf(trace, recording.file, constants)]),
  };
}

/**
 * Whether the steps list their nondeterministic choices ("picks") as arguments, as Quint's do. An
 * action need not take all of them.
 */
const hasPicks = ({ named }: NamedTrace): boolean => named.some((step) => step?.hasPicks);

export function stateOf({ variables, states, values }: NamedTrace, k: number): Values {
  return new Map(
    variables.map((name, i) => [name, values.value(states[k * variables.length + i]!)]),
  );
}

/** The parameters of the trace that are among the `declared` constants, and that TLC can represent. */
export function constantsOf(
  { params }: Pick<NamedTrace, 'params'>,
  declared: readonly string[],
): Values {
  const constants = new Map<string, TlaValue>();
  for (const name of declared) {
    const value = params?.get(name);
    if (value !== undefined && findOversizedInteger(value) === undefined)
      constants.set(name, value);
  }
  return constants;
}

function gapsOf({ loop, params }: NamedTrace, file: string, constants: Values): Gap[] {
  const unreadFields = new UnreadFields();
  unreadFields.add(Object.fromEntries(params ?? []), [...constants.keys()], ' (params)');
  const next = 'Check liveness on the model, with bisim check.';
  const loopGap = gap('unrecorded-value', `${file}: only its steps are checked, not its loop`, {
    next,
  });
  return [...(loop === undefined ? [] : [loopGap]), ...unreadFields.gaps(file)];
}

function assertIntegersFitTlc(value: TlaValue, at: string): void {
  const oversized = findOversizedInteger(value);
  if (oversized === undefined) return;
  throw new UsageError(
    'too-large',
    `${at} is ${oversized}: TLC's integers are limited to ±${integerMax}`,
    'Record relative values, such as milliseconds since the start.',
  );
}

/** The first integer in `value` that exceeds TLC's 32 bits. */
function findOversizedInteger(value: TlaValue): number | bigint | undefined {
  if (typeof value === 'bigint' || typeof value === 'number')
    return value < -integerMax || value > integerMax ? value : undefined;
  if (typeof value !== 'object' || isModelValue(value)) return undefined;
  const parts = value instanceof Map || value instanceof Set ? value : Object.values(value);
  for (const part of parts as Iterable<TlaValue>) {
    const found = findOversizedInteger(part);
    if (found !== undefined) return found;
  }
  return undefined;
}
