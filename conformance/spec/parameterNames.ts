/**
 * The names of each action's parameters, in the spec's order. Every action of the spec has an
 * entry.
 */
export type ParameterNames = Readonly<Record<string, readonly string[]>>;

/** Appends the names of the arguments that each action picks with `\E`. */
export function withPicked(names: ParameterNames, picked: ParameterNames = {}): ParameterNames {
  const extended = Object.entries(names).map(([action, params]) => {
    return [
      action,
      Object.hasOwn(picked, action) ? [...params, ...picked[action]!] : params,
    ] as const;
  });
  return Object.fromEntries(extended);
}
