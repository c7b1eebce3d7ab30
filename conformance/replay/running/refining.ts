import { type AnyBinding, type AnyRunningBinding, isRunning } from '../../binding/loadBinding.ts';
import { UsageError } from '../../sources/usageError.ts';

/** A behaviour does not say what else the model allows, so correct code that leaves it would fail. */
export function refuseSimulationIfRefining(binding: AnyBinding | AnyRunningBinding): void {
  if (!isRunning(binding) || binding.refines !== true) return;
  throw new UsageError(
    'refines-simulation',
    `${binding.name} refines its spec, so it need not follow simulated behaviours`,
    'Use a model that can be enumerated, or guided mode with a TypeScript binding.',
  );
}
