// Parses typed expressions with SANY, as further definitions of the root module.

import { withDefinitions } from '../../prove/suggest/withDefinitions.ts';
import { UsageError } from '../../sources/usageError.ts';
import { loadSyntax, type SpecSource } from '../../spec/loadSpec.ts';
import { SpecError } from '../../spec/specError.ts';
import { spanOf, type Definition, type SpecSyntax } from '../../spec/syntax.ts';

export interface LoadedModules {
  readonly source: SpecSource;
  readonly root: string;
  /** The texts that the model was compiled from. The files may have changed since. */
  readonly sources: Readonly<Record<string, string>>;
}

const lengthMax = 10_000;
const nameAt = (index: number): string => `BisimExpression${index}`;

const invalid = (message: string, cause?: unknown): UsageError =>
  new UsageError('expression', message, 'Enter one TLA+ state or action expression.', cause);

/** SANY's positions and stack refer to a module that the user never sees. */
function parseProblem({ message }: SpecError): string {
  return message
    .replace(/^\S+:\d+:\d+: /, '')
    .replace(/Residual stack trace[^]*/, '')
    .replace(/(at )?line \d+, col(umn)? \d+( to line \d+, col \d+ of module \w+)?/g, '')
    .replace(/\s+/g, ' ')
    .trim();
}

export async function parseExpressions(
  { source, root, sources }: LoadedModules,
  texts: readonly string[],
): Promise<{ readonly syntax: SpecSyntax; readonly definitions: Map<string, Definition> }> {
  for (const text of texts) {
    if (text.trim() === '') throw invalid('the expression is empty');
    if (text.length > lengthMax) throw invalid(`the expression exceeds ${lengthMax} characters`);
  }
  // The span of the IF shows whether the text stayed inside it.
  const added = texts.map((text, i) => `${nameAt(i)} == IF TRUE THEN (\n${text}\n) ELSE 0`);
  const extended = { ...sources, [root]: withDefinitions(sources[root]!, added.join('\n')) };
  const spec = {
    ...source,
    modules: Object.entries(extended).map(([name, text]) => ({ name, text })),
  };
  const syntax = await loadSyntax(spec).catch((error: unknown) => {
    throw error instanceof SpecError ? invalid(parseProblem(error), error) : error;
  });
  const definitions = texts.map((text, i): [string, Definition] => {
    const definition = syntax.named(nameAt(i));
    const last = definition?.body && syntax.operands(definition.body).at(-1);
    const lines = text.split(/\r\n?|\n/).length;
    if (!definition || !last || spanOf(last).line !== definition.span.line + lines + 1)
      throw invalid('the text is not a single expression');
    if (definition.level === 3) throw invalid('a temporal formula has no value in a single state');
    return [text, definition];
  });
  return { syntax, definitions: new Map(definitions) };
}
