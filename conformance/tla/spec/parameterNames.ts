/**
 * The names of each action's parameters, in the spec's order. Every action of the spec has an
 * entry.
 */
export type ParameterNames = Readonly<Record<string, readonly string[]>>;

/**
 * Appends to each action's parameters the names whose values it picks with `\E`, such as `m` in `\E
 * m \in msgs : Receive(m)`.
 */
export function withPickedNames(
  names: ParameterNames,
  pickedNames: ParameterNames = {},
): ParameterNames {
  const extended = Object.entries(names).map(([action, params]) => {
    return [
      action,
      Object.hasOwn(pickedNames, action) ? [...params, ...pickedNames[action]!] : params,
    ] as const;
  });
  return Object.fromEntries(extended);
}
