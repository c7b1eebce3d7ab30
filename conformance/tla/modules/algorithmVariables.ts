/** Finds the declarations of a PlusCal algorithm's variables, and those that the translator misreads. */
import type { SourceRange } from '../../base/errors/diagnostic.ts';
import { withoutComments } from './specText.ts';
import { createTokenizer } from './tokenizer.ts';

const tokenize = createTokenizer(/\\?\w+|<<|>>|\S/);

/** Where the algorithm first declares the name, after `variables` or as a procedure's parameter. */
export function findDeclaration(text: string, name: string): SourceRange | undefined {
  const start = text.search(/--(?:fair\s+)?algorithm\b/);
  let [previous, isDeclaring] = ['', false];
  for (const { kind, text: token, offset } of start < 0 ? [] : tokenize(text, start)) {
    if (kind === 'comment') continue;
    if (/^(variables?|procedure)$/.test(token)) isDeclaring = true;
    else if (/^(begin|define|macro|process)$/.test(token)) isDeclaring = false;
    else if (isDeclaring && token === name && /^(variables?|[,;(])$/.test(previous)) {
      const lines = text.slice(0, offset).split('\n');
      const column = lines.at(-1)!.length + 1;
      return { line: lines.length, column, endColumn: column + name.length - 1 };
    }
    previous = token;
  }
  return undefined;
}

/**
 * The variable of a translation that the translator has taken for one of its own, without an error.
 * With processes, it replaces `self` by the identifier, and turns `stack := e` into
 * `stack[self] := e`. The latter is right only for a local variable of a set of processes.
 */
export function misreadVariable(text: string): string | undefined {
  const [, translation = ''] = /BEGIN TRANSLATION.*([^]*?)END TRANSLATION/.exec(text) ?? [];
  const declared = [
    ...withoutComments(translation, ' ').matchAll(/^(?:VARIABLES?|CONSTANT) (\w+(?:,\s*\w+)*)/gm),
  ].flatMap(([, names]) => names!.split(/,\s*/));
  const repeated = declared.find((name, i) => declared.indexOf(name) < i);
  if (repeated !== undefined || !/^ProcSet ==/m.test(translation)) return repeated;
  if (declared.includes('self')) return 'self';
  const [initBeforeStack = ''] = /^Init ==[^]*?\/\\ stack (?:=|\\in)/m.exec(translation) ?? [];
  const isLocal = /\(\* Proce(?:ss|dure) \w+ \*\)/.test(initBeforeStack);
  const isPerProcess = isLocal && translation.includes("stack' = [stack EXCEPT ![self]");
  const isCallStack = translation.includes('/\\ stack = [self \\in ProcSet |-> << >>]');
  const isAssigned = translation.includes("stack' = [stack EXCEPT ![");
  return isAssigned && !isPerProcess && !isCallStack ? 'stack' : undefined;
}
