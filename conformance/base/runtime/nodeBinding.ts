/** The native half of one of Node's modules. A patch there also reaches code that has kept the module's functions. */
export function nodeBinding(name: 'fs' | 'spawn_sync'): Record<string, unknown> {
  const internals = process as NodeJS.Process & { binding(name: string): Record<string, unknown> };
  const { noDeprecation } = process;
  // Under --pending-deprecation, Node would warn the user of our call.
  Reflect.set(process, 'noDeprecation', true);
  try {
    return internals.binding(name);
  } finally {
    Reflect.set(process, 'noDeprecation', noDeprecation);
  }
}
