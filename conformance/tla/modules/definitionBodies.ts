/** Finds the definitions of modules without parsing them, for checks that must work without Java. */

/** The text that follows each name, up to the next definition. */
export type DefinitionBodies = ReadonlyMap<string, string>;

const definitionHead = /^[ \t]*(?:LOCAL\s+)?(\w+)[ \t]*(?:\([^=]*?\))?\s*==/gm;

/** `texts` are modules without their comments. */
export function definitionBodies(texts: readonly string[]): DefinitionBodies {
  const bodies = new Map<string, string>();
  for (const text of texts) {
    const heads = [...text.matchAll(definitionHead)];
    for (const [at, { 0: head, 1: name = '', index }] of heads.entries()) {
      const body = text.slice(index + head.length, heads[at + 1]?.index);
      bodies.set(name, `${bodies.get(name) ?? ''}\n${body}`);
    }
  }
  return bodies;
}
