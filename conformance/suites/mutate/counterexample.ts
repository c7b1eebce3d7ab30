/**
 * Finds the counterexample of a spec mutant, with the action and arguments of each step. The engine
 * tries first, and TLC is the fallback.
 */
import type { ModelBehaviour } from '../../project/binding/harness.ts';
import type { TlcRequest } from '../../checks/modelCheck/divergence.ts';
import { addStepArguments } from '../../checks/modelCheck/tlcFailureDetails.ts';
import { constantValues } from '../../tla/engine/entry/terms.ts';
import type { EngineSearchResult } from '../../tla/engine/entry/searches.ts';
import { isSame, shouldFallBackToTlc, textOf } from '../../tla/engine/entry/values.ts';
import { parseCfg, type Cfg } from '../../tla/spec/cfg.ts';
import { readSpecBehaviour, readSpec } from '../../tla/spec/declarations.ts';
import { RecordableActions } from '../../tla/spec/recordableActions.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { EngineSystem, recordableTable } from '../../tla/transitions/engineSystem.ts';
import type { State } from '../../tla/transitions/transitionSystem.ts';
import { checkWithTlc, engineViolation, type EngineMutant } from './judge/spec.ts';

export interface CounterexampleSearch {
  /** The mutated model, with the one property that it must violate. */
  readonly mutated: TlcRequest;
  /** The names of the actions that the binding implements. */
  readonly bound: readonly string[];
  readonly engine: EngineMutant | undefined;
  /** The violation that the engine has already found, if any, which saves a second search. */
  readonly found?: EngineSearchResult;
}

type Steps = Omit<ModelBehaviour<string>, 'constants'>;

/**
 * Returns undefined if the mutant violates no property. For a liveness violation, the loop is
 * included once.
 */
export async function counterexampleOf(
  search: CounterexampleSearch,
): Promise<ModelBehaviour<string> | undefined> {
  const { mutated } = search;
  const cfg = parseCfg(mutated.cfg);
  const steps = (await findWithEngine(search, cfg)) ?? (await findWithTlc(search, cfg));
  if (steps === undefined) return undefined;
  // The original spec has the same constants, and SANY has read it already.
  const original = { ...mutated, modules: [], cfg };
  const { constants: names, operatorConstants } = await readSpec(original);
  const valueConstants = names.filter((name) => !operatorConstants.includes(name));
  return {
    ...steps,
    constants: Object.fromEntries((await constantValues(original, valueConstants)) ?? []),
  };
}

async function findWithEngine(
  { mutated, bound, engine, found }: CounterexampleSearch,
  cfg: Cfg,
): Promise<Steps | undefined> {
  if (engine === undefined) return undefined;
  const { trace = [] } = found ?? (await engineViolation(engine, cfg, mutated)) ?? {};
  const [initial, ...laterStates] = trace;
  if (initial === undefined) return undefined;
  try {
    const { read: parsedSpec, syntax } = await engine.variants.read(engine.index, mutated.cfg);
    const original = { ...mutated, modules: [], cfg, bound };
    const actions = new RecordableActions(syntax, await readSpecBehaviour(original), original);
    const boundActions = new Set(bound.flatMap((name) => actions.named(name) ?? []));
    const system = new EngineSystem(parsedSpec, recordableTable(actions, boundActions), () => '');
    const formatState = (state: State): Record<string, string> =>
      Object.fromEntries(system.variables.map((name, i) => [name, textOf(state[i]!)]));
    const steps = laterStates.flatMap((next, index) => {
      const step = system
        .transitions(trace[index]!)
        .find(({ state }) => state.every((value, i) => isSame(value, next[i]!)));
      return step
        ? {
            action: step.action,
            args: [...step.args.values()].map(textOf),
            state: formatState(next),
          }
        : [];
    });
    return steps.length === laterStates.length
      ? { initial: formatState(initial), steps }
      : undefined;
  } catch (error) {
    if (shouldFallBackToTlc(error) || error instanceof SpecError) return undefined;
    throw error;
  }
}

async function findWithTlc(
  { mutated, bound }: CounterexampleSearch,
  cfg: Cfg,
): Promise<Steps | undefined> {
  const result = await checkWithTlc(mutated);
  if (result.verdict !== 'violation') return undefined;
  const { module, libraryPaths = [], modules = [], jar = {}, signal } = mutated;
  const tools = { jar, ...(signal && { signal }) };
  const { tlc } = await addStepArguments(
    result,
    cfg,
    { module, libraryPaths, modules, bound },
    tools,
  );
  const [initial, ...laterStates] = tlc.trace ?? [];
  if (initial === undefined) return undefined;
  const steps = laterStates.map(({ action = 'Next', args = [], state }) => ({
    action,
    args,
    state,
  }));
  return { initial: initial.state, steps };
}
