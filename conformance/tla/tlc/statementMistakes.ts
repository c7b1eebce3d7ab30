/** Recognizes mistakes in a PlusCal statement that the translator reports elsewhere, or as something else. */
import { expandTabs } from '../../base/errors/diagnostic.ts';
import { standardNames } from '../modules/vocabulary.ts';
import { moduleMapOf } from '../modules/moduleMap.ts';

interface Place {
  readonly line: number;
  readonly column: number;
}

/** `message` and `place` replace the translator's. */
interface Mistake {
  readonly fix: string;
  readonly message?: string;
  readonly place?: Place;
}

export function explainStatement(message: string, text: string, place: Place): Mistake | undefined {
  const lines = algorithmLines(text);
  const name = /Macro (\w+) undefined/.exec(message)?.[1];
  if (name !== undefined) return explainCall(name, text, lines[place.line - 1] ?? '');
  if (!/Expected|Missing [`"]?;/.test(message)) return undefined;
  const before = [
    ...lines.slice(0, place.line - 1),
    lines[place.line - 1]?.slice(0, place.column - 1) ?? '',
  ];
  const writtenLine = moduleMapOf(text)?.writtenLine(place.line) ?? place.line;
  return (
    explainForeignElse(lines.slice(0, place.line)) ??
    (/Expected "(if|end)"/.test(message) ? explainElseIf(before, writtenLine) : undefined) ??
    (message.includes('Expected ";" but found ":="')
      ? explainAssignment(before.at(-1)!)
      : undefined)
  );
}

/** The module's lines, with blanks for comments, the contents of strings and all above the algorithm. */
function algorithmLines(text: string): string[] {
  const blank = (part: string): string => part.replaceAll(/[^\n]/g, ' ');
  const expanded = text.split(/\r?\n/).map(expandTabs).join('\n');
  const start = Math.max(0, expanded.search(/--(?:fair\s+)?algorithm\b/));
  const code = expanded
    .slice(start)
    .replaceAll(/"[^"\n]*"|\\\*.*|\(\*[^]*?(?:\*\)|$)/g, (part) =>
      part.startsWith('"') ? `"${blank(part.slice(2))}"` : blank(part),
    );
  return (blank(expanded.slice(0, start)) + code).split('\n');
}

function explainForeignElse(lines: readonly string[]): Mistake | undefined {
  const isCSyntax = /algorithm\s+\w+\s*\{/.test(lines.join('\n'));
  const pattern = isCSyntax
    ? /(?<=[};] ?|^ *)\b(elif|elseif|elsif)(?= *\()/
    : /\b(elif|elseif)\b(?=.*\bthen\b)/;
  for (const [i, line] of lines.entries()) {
    const match = pattern.exec(line);
    if (match === null) continue;
    return {
      message: `${match[1]} is not a keyword`,
      place: { line: i + 1, column: match.index + 1 },
      fix: `Write ${isCSyntax ? 'else if' : 'elsif'} instead of ${match[1]}.`,
    };
  }
  return undefined;
}

/** Finds an `else if` inside the `if` that is still open at the end of `lines`. */
function explainElseIf(lines: readonly string[], lastLine: number): Mistake | undefined {
  // For each open `if`, the last `else if` inside it.
  const open: (Place | undefined)[] = [];
  for (const [i, line] of lines.entries())
    for (const { 1: prefix, index } of line.matchAll(/\b(?:(end|else) +)?if\b/g)) {
      if (prefix === 'else') open.fill({ line: i + 1, column: index + 1 });
      if (prefix === 'end') open.pop();
      else open.push(undefined);
    }
  const place = open.at(-1);
  return (
    place && {
      message: `an if is still open in line ${lastLine}, and else if starts a second one`,
      place,
      fix: 'Write elsif instead of else if, or close each of the two with its own end if;',
    }
  );
}

/** `before` is the line up to an unexpected `:=`. */
function explainAssignment(before: string): Mistake | undefined {
  const [, previous, target] =
    /(\w+|[)\]}>"]) +(\w+)(?:\[[^\]]*\]|\.\w+)* *$/.exec(before.slice(-200)) ?? [];
  if (previous === undefined) return undefined;
  return /^(await|when|assert)$/.test(previous)
    ? { fix: 'A condition compares with =, not :=.' }
    : { fix: `Put a semicolon before the assignment to ${target}, in this line.` };
}

const statementByOperator: ReadonlyMap<string, string> = new Map([
  ['Print', 'print value;'],
  ['PrintT', 'print value;'],
  ['Assert', 'assert condition;'],
]);

/** The translator takes every statement of the form `name(…)` for the call of a macro. */
function explainCall(name: string, text: string, line: string): Mistake | undefined {
  const has = (pattern: string): boolean => new RegExp(pattern).test(text);
  if (has(`\\bprocedure\\s+${name}\\s*\\(`))
    return { fix: `${name} is a procedure: write call ${name}(…);` };
  if (has(`\\bmacro\\s+${name}\\s*\\(`))
    return { fix: `Declare the macro ${name} above its first use.` };
  if (!standardNames.includes(name) && !has(`\\b${name}\\s*\\([^()]*\\)\\s*==`)) return undefined;
  const message = `${name} is an operator, which only computes a value`;
  const statement = statementByOperator.get(name);
  if (statement !== undefined) return { message, fix: `Write the statement ${statement}` };
  const changed = /\b(?:Append|Tail|SubSeq|SelectSeq)\s*\(\s*(\w+(?:\[\w+\])*)\s*[,)]/.exec(line);
  return changed?.[0].startsWith(name)
    ? {
        message,
        fix: `Assign its result: ${changed[1]} := ${name}(${changed[1]}${changed[0].endsWith(',') ? ', …' : ''});`,
      }
    : {
        message,
        fix: `Assign its result, as in x := ${name}(…); or wait for it with await ${name}(…);`,
      };
}
