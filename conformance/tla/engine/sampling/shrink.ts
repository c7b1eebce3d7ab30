// Shrinks a counterexample by deleting steps and repeating the others. A later step that is no
// longer enabled is dropped too. Every candidate is evaluated, so the result is a real behaviour,
// though not always a shortest one.

import { Counterexample, pathTo, type Stepper } from './stepper.ts';
import type { Step } from './types.ts';

const repeatsMax = 100_000;

export function shrink(stepper: Stepper, found: Counterexample): Counterexample {
  const { kind, property } = found.failure;
  let best = found;
  let path = pathTo(best.last);
  let repeatsLeft = repeatsMax;
  /** Lets a process take another step of the same move, such as the receipt of another message. */
  let isLoose = false;
  const again = (at: Step, old: Step): Step | undefined =>
    stepper.repeat(at, old) ??
    (isLoose
      ? stepper.take(at, old.move, { accepts: ({ actor }) => actor === old.actor })
      : undefined);
  const tryWithout = (isDropped: (step: Step) => boolean): void => {
    const start = path.findIndex((step) => step.parent && isDropped(step));
    if (start < 0 || (repeatsLeft -= path.length - start) < 0) return;
    try {
      let at = path[start - 1]!;
      for (const old of path.slice(start)) if (!isDropped(old)) at = again(at, old) ?? at;
      if (property === undefined) stepper.expand(at);
    } catch (thrown) {
      if (!(thrown instanceof Counterexample)) throw thrown;
      if (thrown.failure.kind !== kind || thrown.failure.property !== property) return;
      if (thrown.last!.depth >= path.length) return;
      best = thrown;
      path = pathTo(best.last);
    }
  };
  for (let idlePasses = 0; idlePasses < 4; isLoose = !isLoose) {
    const before = best;
    for (const key of ['actor', 'move'] as const)
      for (const value of new Set(path.map((step) => step[key])))
        tryWithout((step) => step[key] === value);
    for (let size = path.length >> 1; size > 0; size >>= 1)
      for (let end = path.length; end > 1; end -= size)
        tryWithout(({ depth }) => depth <= end && depth > end - size);
    for (const { move, actor } of path)
      tryWithout((step) => step.move === move && step.actor === actor);
    idlePasses = best === before ? idlePasses + 1 : 0;
  }
  return best;
}
