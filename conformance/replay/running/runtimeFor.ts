/** Loads the deterministic runtime on first use, since most bindings have no need of it. */
import type { RunningBinding } from '../../binding/runningBinding.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import type { SubjectRuntime } from '../../runtime/subjectRuntime.ts';
import { Random } from '../../runtime/random.ts';

export type { SubjectRuntime };

let loaded: Promise<{ SubjectRuntime: typeof SubjectRuntime }> | undefined;

export async function runtimeFor(
  { deterministic }: Pick<RunningBinding<unknown>, 'deterministic'>,
  seed = 1,
): Promise<SubjectRuntime> {
  loaded ??= import('../../runtime/subjectRuntime.ts');
  const options = typeof deterministic === 'object' ? deterministic : {};
  return new (await loaded).SubjectRuntime(new Random(seed, -3), options);
}

function refuse(): never {
  throw new Error('the runtime needs `deterministic: true` in the binding');
}

/** What `start` receives if the binding is not deterministic. */
export const noRuntime: Runtime = {
  advance: refuse,
  nextTimer: refuse,
  pause: refuse,
  interleave: refuse,
  network: refuse,
};
