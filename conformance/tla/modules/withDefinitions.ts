import { commentEnd } from './specText.ts';

/**
 * Returns the text of a TLA+ module with `definitions` inserted before the line of `=` that ends
 * the outermost module.
 */
export function withDefinitions(module: string, definitions: string): string {
  const token = /"(?:[^"\\\n]|\\.)*"|\\\*.*|\(\*|----\s*MODULE\b|={4,}/g;
  token.lastIndex = module.search(/----\s*MODULE\b/);
  let depth = 0;
  for (let match = token.exec(module); match !== null; match = token.exec(module)) {
    if (match[0] === '(*') token.lastIndex = commentEnd(module, token.lastIndex);
    else if (match[0].startsWith('-')) depth++;
    else if (match[0].startsWith('=') && --depth === 0)
      return `${module.slice(0, match.index)}\n${definitions}\n${module.slice(match.index)}`;
  }
  throw new Error('the module has no end');
}
