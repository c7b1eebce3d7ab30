import { createTokenizer } from './tokenizer.ts';

const header = /----\s*MODULE\b/;
const tokenize = createTokenizer(new RegExp(`${header.source}|={4,}`));

/**
 * Returns the text of a TLA+ module with `definitions` inserted before the line of `=` that ends
 * the outermost module.
 */
export function withDefinitions(module: string, definitions: string): string {
  let depth = 0;
  for (const { text, offset } of tokenize(module, module.search(header))) {
    if (text.startsWith('-')) depth++;
    else if (text.startsWith('=') && --depth === 0)
      return `${module.slice(0, offset)}\n${definitions}\n${module.slice(offset)}`;
  }
  throw new Error('the module has no end');
}
