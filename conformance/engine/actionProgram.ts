// The actions that recordings name, compiled on demand. They are separate from a model's `Program`
// because a growing log may name another action at any time.

import { parseCfg } from '../spec/cfg.ts';
import type { RecordableAction } from '../spec/recordableActions.ts';
import type { Span, SpecSyntax } from '../spec/syntax.ts';
import type { ProbeListener } from './compile/probes.ts';
import type { ModelSource } from './loadProgram.ts';
import { runtimeNames, started } from './program.ts';
import { orderRules } from './readProgram.ts';
import type { ArgumentFilter } from './routeSteps.ts';
import { MetOrder } from './value/tlcOrder.ts';
import type { Value } from './value/value.ts';
import { writeActions, type ActionOptions } from './write.ts';

export type State = readonly Value[];

export interface ActionProgram {
  has(action: RecordableAction): boolean;
  /** Calls `found` with each successor of `now`. */
  act(
    action: RecordableAction,
    now: State,
    filters: readonly ArgumentFilter[],
    found: (next: State) => void,
  ): void;
  /** The initial states that have the known values. Their variables are tested, not enumerated. */
  initialStates(known: readonly (Value | undefined)[]): State[];
  /** Requires `probes`. */
  listen(listener: ProbeListener): void;
  /** Where the first evaluation error occurred. Requires `isNoting`. */
  failedAt(): Span | undefined;
}

/** Throws `Refused` for what the engine does not support. */
export type CompileActions = (o: ActionOptions) => ActionProgram;

export async function actionCompiler(
  source: ModelSource,
  syntax: SpecSyntax,
): Promise<CompileActions> {
  const order = new MetOrder(await orderRules(source));
  const cfg = parseCfg(source.cfgText);
  return (o) => {
    const written = writeActions(syntax, cfg, runtimeNames, o);
    const next: Value[] = [];
    const { made } = started(written, { order, next });
    const searches = new Map(o.actions.map((action, i) => [action, made[`action${i}`]!]));
    const prepare = (now: State, found: (next: State) => void): void => {
      made['listen']!(() => found([...next]));
      made['set']!(now);
    };
    return {
      has: (action) => searches.has(action),
      act: (action, now, filters, found) => {
        prepare(now, found);
        searches.get(action)!(...filters);
      },
      initialStates: (known) => {
        const states: State[] = [];
        prepare([], (state) => states.push(state));
        made['assign']!(known);
        made['init']!();
        return states;
      },
      listen: (listener) => void made['setListener']!(listener),
      failedAt: () => written.places[made['place']!() as number],
    };
  };
}
