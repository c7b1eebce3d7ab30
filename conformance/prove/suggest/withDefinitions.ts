import { commentEnd } from '../../sources/specText.ts';

/** Inserts text before the line of `=` that ends the outermost module. */
export function withDefinitions(module: string, definitions: string): string {
  const token = /"(?:[^"\\\n]|\\.)*"|\\\*.*|\(\*|----\s*MODULE\b|={4,}/g;
  token.lastIndex = module.search(/----\s*MODULE\b/);
  let depth = 0;
  for (let found = token.exec(module); found !== null; found = token.exec(module)) {
    if (found[0] === '(*') token.lastIndex = commentEnd(module, token.lastIndex);
    else if (found[0].startsWith('-')) depth++;
    else if (found[0].startsWith('=') && --depth === 0)
      return `${module.slice(0, found.index)}\n${definitions}\n${module.slice(found.index)}`;
  }
  throw new Error('the module has no end');
}
