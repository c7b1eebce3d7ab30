// Decodes the values of one recorded run by the types that the spec has under that run's constants.
// Types are inferred on first use, so a run of plain numbers and strings does not pay for them.

import { TermReader } from '../../tla/engine/entry/terms.ts';
import { noteRetained } from '../../base/limits/heapLimit.ts';
import { BadValueError } from '../../project/recording/decodeValue.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import {
  citation,
  type RecordedChange,
  type RecordedEvent,
  type RecordedPlace,
  type RecordedStart,
  type Values,
} from '../../project/recording/recording.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { behaviourSpec } from '../../tla/spec/behaviourSpec.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import type { Definition } from '../../tla/spec/syntax.ts';
import { childText, type XmlElement } from '../../tla/spec/xml.ts';
import {
  argumentType,
  cfgOverrides,
  constantType,
  typeInvariants,
  variableTypes,
  type TypedName,
} from '../types/declarationTypes.ts';
import { ExpressionTypes } from '../types/expressionType.ts';
import { joinAll, noType, whyUnknown, type TlaType } from '../types/tlaType.ts';
import { formulasOf } from '../types/typesOf.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { TypedDecoder } from './decodeByType.ts';
import { settleConstants, type RunConstants } from './headerConstants.ts';
import { cfgWithConstants, type LoadedModel } from './loadModel.ts';
import type { TraceRules } from './tracePlan.ts';

/** The types of a model's names. A name that the spec lacks has the type without values. */
class ModelTypes {
  readonly #reader: TermReader;
  readonly #types: ExpressionTypes;
  readonly #variables: ReadonlyMap<string, TlaType>;
  readonly #arguments = new Map<string, TlaType>();
  readonly #model: LoadedModel;

  constructor(model: LoadedModel, cfg: Cfg) {
    this.#model = model;
    const { syntax, text, spec } = model;
    const { invariants } = cfg;
    const reader = (this.#reader = new TermReader(syntax, []));
    const overrides = cfgOverrides(reader, cfg);
    const behaviour = { ...formulasOf(reader, behaviourSpec(syntax, text, cfg), cfg), invariants };
    const infer = (sources: readonly Definition[]): TypedName[] =>
      variableTypes(this.#types, reader, spec.declarations.variables, behaviour, sources);
    // A type invariant that the cfg does not check may be out of date, so it only fills gaps.
    const candidates = typeInvariants(syntax, invariants);
    const checked = candidates.filter(({ name }) => invariants.includes(name));
    this.#types = new ExpressionTypes(overrides);
    let variables = infer(checked);
    const known = variables.filter(({ type }) => whyUnknown(type) === undefined);
    if (known.length < variables.length && checked.length < candidates.length) {
      this.#types = new ExpressionTypes(overrides);
      for (const { name, type } of known) this.#types.variables.set(name, type);
      variables = infer(candidates);
    }
    this.#variables = new Map(variables.map(({ name, type }) => [name, type]));
  }

  variable(name: string): TlaType {
    return this.#variables.get(name) ?? noType;
  }

  constant(name: string): TlaType {
    const definition = this.#model.syntax.named(name);
    return definition?.kind === 'constant' ? constantType(this.#types, definition) : noType;
  }

  /** The type of a parameter that these actions share. */
  argument(actions: readonly string[], param: string): TlaType {
    const key = `${actions.join()} ${param}`;
    return this.#arguments.getOrInsertComputed(key, () =>
      joinAll(actions.flatMap((action) => this.#argumentTypes(action, param))),
    );
  }

  /** Returns one type for each place where Next calls the action. */
  #argumentTypes(name: string, param: string): TlaType[] {
    const { actions } = this.#model;
    const action = actions.named(name);
    if (action === undefined) return [];
    const { params, routes } = action.params.includes(param)
      ? action
      : actions.withBoundNames(action);
    return routes.flatMap(({ path, expression }) => {
      const layer = path.find((each) => each.kind === 'argument' && params[each.index] === param);
      if (layer?.kind !== 'argument') return [];
      const contexts = path
        .slice(0, path.indexOf(layer))
        .filter((each) => each.kind === 'exists' || each.kind === 'call');
      const { operand, bound } = layer;
      const leaf = { path: contexts, expression };
      const type = argumentType(this.#types, this.#reader, leaf, operand ?? bound!.domain);
      return operand === undefined && type.kind === 'set' ? type.of : type;
    });
  }
}

/** The string literals and record fields of a spec. */
function stringsOf({ syntax }: LoadedModel): ReadonlySet<string> {
  const strings = new Set<string>();
  const visit = (element: XmlElement): void => {
    if (element.name === 'StringNode') strings.add(childText(element, 'StringValue'));
    else for (const each of element.children) visit(each);
  };
  for (const { body } of syntax.definitions) if (body) visit(body);
  return strings;
}

/** Returns the same map if `convert` changes no value. */
function mapValues<V>(
  map: ReadonlyMap<string, V>,
  convert: (value: V, name: string) => V,
): ReadonlyMap<string, V> {
  let copy: Map<string, V> | undefined;
  for (const [name, value] of map) {
    const converted = convert(value, name);
    if (converted !== value) (copy ??= new Map(map)).set(name, converted);
  }
  return copy ?? map;
}

/** Shares the inferred types among the runs of a model that have the same constants. */
const typesByModel = new WeakMap<LoadedModel, Map<string, ModelTypes>>();

function typesFor(model: LoadedModel, constants: Values): ModelTypes {
  const cfg = cfgWithConstants(model.cfg, constants);
  const key = JSON.stringify(cfg.constants);
  const byConstants = typesByModel.get(model) ?? new Map<string, ModelTypes>();
  typesByModel.set(model, byConstants);
  if (!byConstants.has(key)) byConstants.set(key, new ModelTypes(model, cfg));
  return byConstants.get(key)!;
}

export class RunDecoder {
  readonly #constants: RunConstants;
  readonly #decoder: TypedDecoder;
  readonly #untypedNames = new Set<string>();
  readonly #gapsByName = new Map<string, Gap>();
  #cachedTypes: ModelTypes | undefined;
  readonly #model: LoadedModel;
  readonly #composed: TraceRules['composed'];

  constructor(
    model: LoadedModel,
    composed: TraceRules['composed'],
    { name: file, constants }: Pick<MergedTrace, 'name' | 'constants'>,
  ) {
    this.#model = model;
    this.#composed = composed;
    let strings: ReadonlySet<string> | undefined;
    this.#decoder = new TypedDecoder(model.modelValues, (text) =>
      (strings ??= stringsOf(model)).has(text),
    );
    const header = this.#values(constants, { file, line: 1 }, (name) =>
      typesFor(model, new Map()).constant(name),
    );
    this.#constants = settleConstants(model, file, header);
  }

  /** The header's constants that replace the cfg's. */
  get constants(): Values {
    return this.#constants.values;
  }

  get conflict(): RunConstants['conflict'] {
    return this.#constants.conflict;
  }

  get #types(): ModelTypes {
    return (this.#cachedTypes ??= typesFor(this.#model, this.constants));
  }

  get notes(): string[] {
    const note = 'strings of digits are read as integers where the spec has no strings';
    return [...this.#constants.notes, ...(this.#decoder.hasUnquotedInteger ? [note] : [])];
  }

  /** Notes that may explain a rejection of the run. */
  get rejectionNotes(): string[] {
    if (this.#untypedNames.size === 0) return [];
    const names = [...this.#untypedNames].join(', ');
    return [
      `the type of ${names} could not be inferred, so arrays there were read as sequences and keys as strings; write #set and #map for other values`,
    ];
  }

  get gaps(): Gap[] {
    return [...this.#constants.gaps, ...this.#gapsByName.values()];
  }

  start(start: RecordedStart): RecordedStart {
    return {
      ...start,
      values: this.#values(start.values, start, (name) => this.#types.variable(name)),
    };
  }

  event(event: RecordedEvent): RecordedEvent {
    this.#decoder.readsQuotedIntegers = event.part !== undefined;
    const args = event.args.map((values, i) =>
      this.#values(values, event, (param) =>
        this.#types.argument(this.#actionsOf(event, i), param),
      ),
    );
    const changed =
      event.changed &&
      mapValues(event.changed, (change, name) => this.#change(change, name, event));
    const isSame = changed === event.changed && args.every((each, i) => each === event.args[i]);
    return isSame ? event : { ...event, args, changed };
  }

  /** The actions of the spec that receive the event's set of arguments with this index. */
  #actionsOf({ actions, args }: RecordedEvent, index: number): string[] {
    return (args.length > 1 ? [actions[index]!] : actions).flatMap((name) =>
      Object.hasOwn(this.#composed, name) ? [name, ...this.#composed[name]!] : name,
    );
  }

  #values(values: Values, at: RecordedPlace, typeOf: (name: string) => TlaType): Values {
    return mapValues<TlaValue>(values, (value, name) =>
      this.#decoder.needsType(value)
        ? this.#attributed(name, at, () => this.#decoder.decode(value, typeOf(name)))
        : value,
    );
  }

  #change(change: RecordedChange, name: string, at: RecordedPlace): RecordedChange {
    if (change.kind === 'is' && !this.#decoder.needsType(change.value)) return change;
    return this.#attributed<RecordedChange>(name, at, () => {
      const type = this.#types.variable(name);
      if (change.kind === 'parts')
        return {
          ...change,
          parts: change.parts.map((part) => this.#decoder.decodePart(part, type)),
        };
      const value = this.#decoder.decode(change.value, type);
      return value === change.value ? change : { ...change, value };
    });
  }

  /** Attributes the guesses and errors of `decode` to a name and a line. */
  #attributed<T>(name: string, at: RecordedPlace, decode: () => T): T {
    this.#decoder.hasGuessed = false;
    this.#decoder.hasMergedElements = false;
    try {
      return decode();
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      const message = `${citation(at)}: in ${name}, ${error.message}`;
      throw new UsageError('bad-trace', message, 'Give each key one value.');
    } finally {
      if (this.#decoder.hasGuessed) this.#untypedNames.add(name);
      if (this.#decoder.hasMergedElements && !this.#gapsByName.has(name)) {
        const { file, line } = at;
        const text = `${citation(at)}: an array in ${name} repeats an element, but is read as a set`;
        this.#gapsByName.set(name, gap('repeated-element', text, { location: { file, line } }));
      }
    }
  }
}

export interface DecodedRun extends MergedTrace, Partial<Pick<RunConstants, 'conflict'>> {}

export function decodeRun(
  model: LoadedModel,
  composed: TraceRules['composed'],
  trace: MergedTrace,
): DecodedRun {
  const decoder = new RunDecoder(model, composed, trace);
  const starts = trace.starts.map((start) => decoder.start(start));
  const events = trace.events.map((event) => {
    noteRetained(1024);
    return decoder.event(event);
  });
  const { constants, conflict } = decoder;
  const rejectionNotes = [...(trace.rejectionNotes ?? []), ...decoder.rejectionNotes];
  const gaps = [...(trace.gaps ?? []), ...decoder.gaps];
  const notes = [...trace.notes, ...decoder.notes];
  return { ...trace, constants, conflict, starts, events, notes, rejectionNotes, gaps };
}
