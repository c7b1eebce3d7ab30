/** What can be done with the code of a binding, which is either pure or running. */
import { controlVariables } from './binding.ts';
import { type AnyBinding, type AnyRunningBinding, isRunning } from './loadBinding.ts';
import { hasSpec } from './specFreeBinding.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

export type CodeBinding = AnyBinding | AnyRunningBinding;

/** The properties of a binding that must be known before a graph and a driver exist. */
interface Capabilities {
  /** A state stays usable after a step from it, and nothing is left running. */
  readonly hasImmutableStates: boolean;
  /** The code can start in any state of the model. */
  readonly decodes?: boolean;
  /** The code may refuse steps that the model allows. */
  readonly refines?: boolean;
  /** Calls may be started while others are still in progress. */
  readonly overlaps?: boolean;
  /** The seed determines the code's time and randomness. */
  readonly isSeeded?: boolean;
  /** How many instances may exist at once, across all threads. Default: any number. */
  readonly instancesMax?: number;
}

export function capabilitiesOf(binding: CodeBinding): Capabilities {
  if (!isRunning(binding)) return { hasImmutableStates: true, decodes: Boolean(binding.decode) };
  const { refines, overlap, deterministic, subjects: instancesMax = 1 } = binding;
  const [overlaps, isSeeded] = [overlap !== false, Boolean(deterministic) || !hasSpec(binding)];
  return { hasImmutableStates: false, refines: refines === true, overlaps, isSeeded, instancesMax };
}

/**
 * Rejects simulation for code that refines its spec. A simulated behaviour does not say what else
 * the model allows, so correct code that departs from it would fail.
 */
export function rejectSimulationIfRefining(binding: CodeBinding): void {
  if (!capabilitiesOf(binding).refines) return;
  throw new UsageError(
    'refines-simulation',
    `${binding.name} refines its spec, so it need not follow simulated behaviours`,
    'Use the mode guided (in models.json, or bisim replay --mode guided), which accepts any step that the model allows.',
  );
}

/** What a binding leaves out, whatever happens in the run. */
export function bindingGaps(binding: CodeBinding): Gap[] {
  const { name, hidden = [], ignored = [] } = binding;
  return [
    ...ignored.map((action) =>
      gap('ignored-action', `${action}: ignored by the binding ${name}`, { name: action }),
    ),
    ...hidden
      .filter((variable) => !controlVariables.includes(variable))
      .map((variable) =>
        gap('hidden-variable', `the variable ${variable} was not compared with the code`, {
          name: variable,
        }),
      ),
  ];
}

/** What a shard reports about its binding, which only its own thread may have loaded. */
export interface BindingFacts {
  readonly name: string;
  readonly isPure: boolean;
  readonly refines: boolean;
  readonly settles: boolean;
  readonly actions: readonly string[];
  /** The actions that the binding ignores. */
  readonly ignored: readonly string[];
  readonly hidden: readonly string[];
  /** Whether a replay without a mode would search the schedules of deterministic code. */
  readonly hasSchedules?: boolean;
}

export function bindingFactsOf(binding: CodeBinding): BindingFacts {
  const {
    hasImmutableStates: isPure,
    refines = false,
    overlaps,
    isSeeded,
  } = capabilitiesOf(binding);
  const hasSchedules = overlaps === true && isSeeded === true;
  const { name, ignored = [], hidden = [] } = binding;
  const actions = Object.keys(binding.actions);
  const settles = isRunning(binding) && binding.settle !== undefined;
  return { name, actions, ignored, hidden, settles, isPure, refines, hasSchedules };
}
