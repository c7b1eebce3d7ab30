/**
 * Records in shared memory which function of a binding a thread entered last, and how many calls it
 * has made. Code that blocks its thread can report nothing else.
 */
import type { CodeBinding } from '../driver.ts';

type Callback = (a: unknown, b: unknown, c: unknown, d: unknown, e: unknown) => unknown;

const hooks = ['init', 'decode', 'view', 'key', 'history', 'start', 'observe', 'stop', 'close'];

/** Holds an index into `activitiesOf`, and the number of calls. */
export function activityCells(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
}

export function activitiesOf({ actions, choices = {} }: CodeBinding): string[] {
  const choosing = Object.keys(choices).map((name) => `the choices of ${name}`);
  const names = [...Object.keys(actions), ...choosing, ...hooks];
  return ['before any action began', ...names.map((name) => `last started: ${name}`)];
}

/** A copy of the binding whose functions record their calls. */
export function withActivity<B extends CodeBinding>(binding: B, cells: Int32Array): B {
  let count = 0;
  const recording = (owner: object, names: readonly string[]): Record<string, Callback> => {
    const wrappers: Record<string, Callback> = {};
    // Actions that share a function are outcomes of one call, and must still share it.
    const shared = new Map<Callback, Callback>();
    for (const name of names) {
      const index = (count += 1);
      const inner = (owner as Record<string, Callback | undefined>)[name];
      if (typeof inner !== 'function') continue;
      wrappers[name] =
        shared.get(inner) ??
        ((a, b, c, d, e) => {
          cells[0] = index;
          cells[1]! += 1;
          return inner.call(owner, a, b, c, d, e);
        });
      shared.set(inner, wrappers[name]);
    }
    return wrappers;
  };
  const { actions, choices } = binding;
  const recorded = {
    actions: { ...actions, ...recording(actions, Object.keys(actions)) },
    ...(choices && { choices: { ...choices, ...recording(choices, Object.keys(choices)) } }),
    ...recording(binding, hooks),
  };
  // The binding may be an instance of the user's own class.
  return Object.assign(
    Object.create(Object.getPrototypeOf(binding) as object) as B,
    binding,
    recorded,
  );
}
