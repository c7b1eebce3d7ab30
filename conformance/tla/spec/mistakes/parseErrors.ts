/**
 * Converts the first error of SANY, the TLA+ parser, to a diagnostic.
 *
 * Invariant: if the mistake is not recognized, the diagnostic has SANY's own message.
 */
import { basename } from 'node:path';
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { limitAdvice } from '../../tlc/limitAdvice.ts';
import { isCommunityModule } from '../../modules/communityNames.ts';
import { missingModuleHint } from '../../tlc/missingModule.ts';
import type { TlcLocation } from '../../tlc/result.ts';
import { closestName } from '../../../base/text/closestName.ts';
import {
  endsOperand,
  between,
  declarationKeywords,
  headerPattern,
  isName,
  type ModuleText,
  type Token,
} from './moduleText.ts';
import { explainSemanticError } from './semanticErrors.ts';
import type { SpecTexts } from './specTexts.ts';
import { explainSyntaxError, type ErrorSite } from './syntaxErrors.ts';
import { isInAlgorithm } from '../../modules/origin.ts';
import { counterparts, standardModuleOf, standardModules } from '../../modules/vocabulary.ts';
import { withWrittenPositions } from '../../modules/unicode/conversion.ts';
import { communityImports } from '../../modules/communityNames.ts';

interface ParseProblem {
  readonly message: string;
  readonly location?: TlcLocation | undefined;
}

export function diagnoseParseError(problem: ParseProblem, texts: SpecTexts): Diagnostic {
  const diagnostic = explainProblem(problem, texts);
  const text = texts.module(diagnostic.file ?? texts.root)?.text ?? '';
  const sanyMessage = withWrittenPositions(problem.message, text);
  const corrected = (each: string): string => each.replace(problem.message, () => sanyMessage);
  const { message, notes } = diagnostic;
  return {
    ...diagnostic,
    message: corrected(message),
    ...(notes && { notes: notes.map(corrected) }),
  };
}

function explainProblem({ message, location }: ParseProblem, texts: SpecTexts): Diagnostic {
  const module = location && texts.module(location.file);
  const advice = missingModuleHint(message) ?? limitAdvice(message);
  const original = {
    severity: 'error',
    message,
    ...location,
    ...(advice && { fix: advice }),
  } as const;
  if (location === undefined || module === undefined)
    return explainModuleError(message, texts) ?? original;
  const token = module.tokenAt(location);
  const end = module.tokens.at(-1);
  if (message.startsWith('Lexical error'))
    return explainCharacter(module, location, message) ?? module.error(location, message, advice);
  if (message.includes('Was expecting "----"') && token !== undefined) {
    const name = module.after(token, -1)!;
    return module.replace(name, 'the first line of a module ends with ----', `${name.text} ----`);
  }
  if (token === undefined) {
    if (end === undefined || end.text.startsWith('====')) return module.error(location, message);
    return module.error(end, 'the module has no last line', 'Add a line ==== below this one.');
  }
  if (message.startsWith('Ill-structured fairness'))
    return module.error(token, 'this fairness condition is malformed', {
      tla: 'Write WF_vars(Action), with parentheses.',
    });
  const site = errorSite(module, token, message, texts);
  if (!/Encountered|Precedence conflict|Was expecting|properly indented/.test(message))
    return explainSemanticError(site) ?? module.error(token, message, advice);
  return (
    explainIncompleteExpression(module, token) ??
    explainShortFooter(module) ??
    explainSyntaxError(site) ?? {
      ...module.error(token, `${token.text} is not expected here`),
      notes: [`SANY: ${message}`],
    }
  );
}

function errorSite(module: ModuleText, token: Token, message: string, texts: SpecTexts): ErrorSite {
  const modules = texts.withImports(module);
  const declared = modules.flatMap((each) => each.listed(...declarationKeywords));
  const defined = modules.flatMap((each) =>
    each.heads.flatMap(({ name }) => {
      // In `a && b == …`, the head seems to be `b`.
      const [left, symbol] = [each.after(name, -2), each.after(name, -1)];
      if (symbol?.line !== name.line || /^(LET|LOCAL)$/.test(symbol.text)) return [name];
      return isName(left) && each.startsLine(left!) && left!.column === 1 ? [symbol] : [];
    }),
  );
  const names = (tokens: readonly Token[]): Set<string> => new Set(tokens.map(({ text }) => text));
  return { module, token, message, declared: names(declared), defined: names(defined) };
}

/** The translator copies expressions unparsed, so SANY may stop only at the text that it has added. */
function explainIncompleteExpression(module: ModuleText, token: Token): Diagnostic | undefined {
  const isGenerated = (each: Token): boolean => module.originOf(each)?.kind === 'generated';
  const previous = module.after(token, -1);
  const [before, at] = [previous && module.originOf(previous), module.originOf(token)];
  const isNewStatement =
    isInAlgorithm(before) && isInAlgorithm(at) && !isGenerated(token) && before.endLine < at.line;
  const isInStatement = module.originOf(module.unitAt(token)[0]!)?.kind === 'generated';
  if (isNewStatement && isInStatement && endsOperand(previous) && isName(token)) {
    const fix =
      'Add a ; here. If the next line continues the expression, add the missing operator.';
    return module.error(previous!, 'this statement does not end with a semicolon', fix);
  }
  if (!isGenerated(token)) return undefined;
  const last = module.tokens.slice(0, token.index).findLast((each) => !isGenerated(each));
  const fix = 'Look for a missing operand, bracket or keyword in it.';
  return last && module.error(last, 'the expression that ends here is incomplete', fix);
}

/** SANY reads `===` as the `==` of a definition, and reports an error in the line before. */
function explainShortFooter(module: ModuleText): Diagnostic | undefined {
  const end = module.tokens.at(-1)!;
  if (!/^(={1,3}|-{4,})$/.test(end.text) || !module.startsLine(end)) return undefined;
  if (module.tokens.some(({ text }) => text.startsWith('===='))) return undefined;
  return module.replace(end, 'a module ends with at least four equals signs', '====');
}

function explainCharacter(
  module: ModuleText,
  location: TlcLocation,
  message: string,
): Diagnostic | undefined {
  const onLine = module.tokens.filter(({ line }) => line === location.line);
  const comment = onLine.find(({ text, column }) => text === '//' && column < location.column);
  if (comment) return module.replace(comment, '// does not start a comment in TLA+', '\\*');
  if (/after : "\\"/.test(message) && /Encountered: ("\\[nr]"|<EOF>)/.test(message)) {
    const open = onLine.findLast(({ text }) => text === '"') ?? location;
    const fix = 'Add the " that is missing in this line.';
    return module.error(open, 'a string does not end on its line', fix);
  }
  const token = onLine.findLast(({ column }) => column <= location.column);
  if (token === undefined) return undefined;
  if (/^[“”‘`]$/.test(token.text)) {
    const line = module.rewrite(between(token, token), '"').replace(/[“”‘’`]/g, '"');
    return module.error(token, 'strings take plain double quotes', `Write: ${line}`);
  }
  if (/^".*"$/.test(token.text) && /Encountered: "\\u(?!00)/.test(message)) {
    const fix = 'Write the string in ASCII. Only the symbols outside strings are converted.';
    return module.error(location, 'this TLC cannot read this character in a string', fix);
  }
  if (token.text === ';') {
    const open = module.opener(token);
    if (open !== undefined && open.text !== '(' && !module.startsLine(module.after(token) ?? token))
      return module.replace(token, 'elements and fields are separated by commas', ',');
    const fix = 'Remove it. Formulas are joined by /\\, and a definition needs no terminator.';
    return module.error(token, 'TLA+ has no semicolons', fix);
  }
  if (token.text === '?')
    return module.error(token, 'TLA+ has no operator ?', 'Write IF condition THEN a ELSE b.');
  const ascii = token.text > '~' ? counterparts.get(token.text) : undefined;
  if (ascii === undefined) return undefined;
  return module.replace(token, `${token.text} is not a symbol of TLA+`, ascii);
}

/** Explains the errors for which SANY gives no location. */
function explainModuleError(message: string, texts: SpecTexts): Diagnostic | undefined {
  const root = texts.module(texts.root);
  const modules = root ? texts.withImports(root) : [];
  const [, file, name] = /File name '(.+?)' does not match the name '(\w+)'/.exec(message) ?? [];
  const misnamed = file === undefined ? undefined : texts.module(file);
  if (misnamed?.tokens[2] !== undefined) {
    const fix = /^\w+$/.test(file!)
      ? `Write: ${misnamed.rewrite(misnamed.tokens[2], file!)}, or rename the file to ${name}.tla.`
      : `Rename the file to ${name}.tla.`;
    const problem = `the module is named ${name}, but its file is ${file}.tla`;
    return misnamed.error(misnamed.tokens[2], problem, fix);
  }
  const [, missing, importer] =
    /file for module (\w+) imported in module (\w+)/.exec(message) ?? [];
  const module = importer === undefined ? undefined : texts.module(importer);
  const use = module?.listed('EXTENDS', 'INSTANCE').find(({ text }) => text === missing);
  if (module && use) {
    const siblings = texts.siblings().filter((each) => each !== importer);
    const similar =
      closestName(use.text, [...standardModules, ...siblings, ...communityImports.keys()]) ??
      (/^Sets?$/.test(use.text) ? 'FiniteSets' : standardModuleOf(use.text));
    const hint = missingModuleHint(message)!;
    const isUnknown = !isCommunityModule(use.text);
    const fix =
      similar && isUnknown && `Did you mean ${similar}? Write: ${module.rewrite(use, similar)}`;
    const diagnostic = module.error(use, `the module ${missing} cannot be found`, fix || hint);
    const notes = [`The standard modules are ${standardModules.join(', ')}.`];
    return isUnknown && !fix ? { ...diagnostic, notes } : diagnostic;
  }
  const commentLine = Number(/open comment starting around line (\d+)/.exec(message)?.[1]);
  for (const each of modules) {
    if (!headerPattern.test(each.text)) {
      const header = `---- MODULE ${basename(each.path, '.tla')} ----`;
      const line = Math.max(1, each.lines.findIndex((text) => /\bmodule\b/i.test(text)) + 1);
      const fix = `Start the file with this line, with at least four dashes on each side: ${header}`;
      return each.error({ line, column: 1 }, 'the file has no module header', fix);
    }
    const column = (each.lines[commentLine - 1]?.indexOf('(*') ?? -1) + 1;
    if (column === 0 || each.tokens.at(-1)!.line > commentLine) continue;
    const range = { line: commentLine, column, endColumn: column + 1 };
    return each.error(range, 'this comment is never closed', 'End it with *).');
  }
  return undefined;
}
