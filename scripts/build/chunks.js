/**
 * Divides a bundle's chunks by the workers that need their modules. Each thread parses every chunk that
 * it imports from, and that is much of the cost of a short job.
 *
 * Invariant: the parts import each other without a cycle, because a module's imports are in the same or
 * an earlier chunk, and are needed by at least the same workers.
 */

/** The module, and those that import it statically, directly or not. */
function withImporters(id, importersOf) {
  const ids = new Set([id]);
  for (const each of ids) for (const importer of importersOf(each)) ids.add(importer);
  return [...ids];
}

/** Returns a group for Rolldown. Both arguments map names to patterns of modules. */
export function dividedChunks(chunks, workers) {
  // Each query crosses into Rolldown's native code.
  const importers = new Map();
  const name = (id, context) => {
    const users = withImporters(id, (each) => {
      if (!importers.has(each)) importers.set(each, context.getModuleInfo(each).importers);
      return importers.get(each);
    });
    const isUsedBy = (pattern) => users.some((user) => pattern.test(user));
    const chunk = Object.keys(chunks).find((each) => isUsedBy(chunks[each]));
    if (chunk === undefined) return null;
    return [chunk, ...Object.keys(workers).filter((each) => isUsedBy(workers[each]))].join('-');
  };
  return { name, debugName: 'divided', includeDependenciesRecursively: false };
}
