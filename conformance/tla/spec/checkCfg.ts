/**
 * Checks a cfg for the mistakes that TLC reports before it searches. Every command uses these
 * checks, so the same mistake always gets the same message. Nothing that TLC accepts is rejected.
 */
import { sectionList } from '../tlc/cfgSections.ts';
import { closestName } from '../../base/text/closestName.ts';
import { shorten } from '../../base/text/shorten.ts';
import { isSelfNamedModelValue, namesIn, type Cfg, type CfgConstant } from './cfg.ts';
import { keywordAdvice, sectionsAdvice } from './mistakes/cfgSyntaxErrors.ts';
import { SpecError } from './specError.ts';
import { spanLocation, type SpecSyntax } from './syntax.ts';
import { missingConstantHint } from './mistakes/missingConstants.ts';

/**
 * The hint for a name that the spec does not define. The name may be defined in a model's own root
 * module, such as MCQueue.tla, which is found only through the cfg's file name. The hint explains
 * that convention.
 */
const undefinedNameHint = (module: string): string =>
  `Correct the name in the cfg, or define it in the spec; or, where a module that extends ${module} defines it, name the cfg after that module: MC${module}.cfg or MC${module}-small.cfg beside MC${module}.tla.`;

const cfgError = (cfg: Cfg, name: string, message: string, hint: string): SpecError =>
  new SpecError('config', message, hint, cfg.places?.get(name));

function undefinedNameError(
  cfg: Cfg,
  name: string,
  messagePrefix: string,
  { root, visible }: SpecSyntax,
): SpecError {
  const message = `${messagePrefix} ${name}, which ${root} does not define`;
  const defined = visible.filter(({ kind }) => kind === 'operator').map((each) => each.name);
  const similar = closestName(name, defined);
  // A word that is no keyword continues the list of the section before it.
  const [first, second] = cfg.places?.get(name)?.source?.trim().split(/\s+/) ?? [];
  const isCapitals = /^[A-Z_]{4,}$/.test(name);
  const startsSection = first === name && (isCapitals || second !== undefined);
  const asKeyword =
    startsSection && (keywordAdvice(name) ?? (isCapitals && !similar && sectionsAdvice));
  if (asKeyword) {
    const problem = `${name} is neither a keyword of a cfg nor a definition of ${root}`;
    return new SpecError('unknown-operator', problem, asKeyword, cfg.places?.get(name));
  }
  const own = visible.filter(
    ({ kind, span, arity, level }) =>
      kind === 'operator' && span.module === root && !arity && level > 0,
  );
  const candidates = own.sort((a, b) => a.span.line - b.span.line).map((each) => each.name);
  const notes =
    similar || own.length === 0 ? [] : [shorten(`${root} defines ${candidates.join(', ')}`, 200)];
  const hint = similar
    ? `Did you mean ${similar}?`
    : /^[-\d{"]/.test(name)
      ? 'Write = to give a value; <- takes the name of a definition.'
      : name === root
        ? `${root} is the module. Name one of its definitions instead.`
        : undefinedNameHint(root);
  const place = { ...cfg.places?.get(name), ...(notes.length > 0 && { notes }) };
  const error = new SpecError('unknown-operator', message, hint, place);
  return Object.assign(error, { undefinedName: name });
}

export function checkCfg(cfg: Cfg, syntax: SpecSyntax): void {
  checkConstants(cfg, syntax);
  if (cfg.specification !== undefined && (cfg.init ?? cfg.next) !== undefined)
    throw cfgError(
      cfg,
      'SPECIFICATION',
      'the cfg has both SPECIFICATION and INIT or NEXT',
      'Remove either SPECIFICATION, or INIT and NEXT.',
    );
  for (const { field, keywords, takes, isOptional } of sectionList) {
    if (isOptional) continue;
    const messagePrefix = `the cfg's ${takes === 'names' ? keywords[1] : keywords[0]} names`;
    for (const name of namesIn(cfg, field)) {
      if (name === 'TRUE' || name === 'FALSE') continue;
      const definition = syntax.named(name);
      if (definition === undefined) throw undefinedNameError(cfg, name, messagePrefix, syntax);
      if (definition.arity > 0)
        throw cfgError(
          cfg,
          name,
          `${messagePrefix} ${name}, which takes arguments`,
          `Define an operator without parameters that quantifies over them, such as All == ${field === 'next' ? '\\E' : '\\A'} x \\in S : ${name}(x), and name that here.`,
        );
    }
  }
}

export function checkConstants(cfg: Cfg, syntax: SpecSyntax): void {
  const declared = syntax.visible
    .filter(({ kind }) => kind === 'constant')
    .sort((a, b) => Number(a.id) - Number(b.id));
  const names = declared.map(({ name }) => name);
  // TLC ignores a value (`=`) for a name that the spec lacks, but rejects a replacement (`<-`).
  for (const each of cfg.constants)
    if (each.kind === '<-') checkReplacement(each, names, cfg, syntax);
  const missing = declared.filter(({ name }) => !cfg.constants.some((each) => each.name === name));
  if (missing[0] === undefined) return;
  const undeclaredNames = cfg.constants
    .filter(
      (each) =>
        !syntax.named(each.name) && each.module === undefined && !isSelfNamedModelValue(each),
    )
    .map(({ name }) => name);
  const misspellingNote =
    undeclaredNames.length === 0
      ? ''
      : `, but sets ${undeclaredNames.join(', ')}, which ${syntax.root} does not declare`;
  const missingNames = missing.map(({ name }) => name);
  const message = `the cfg gives no value to ${missingNames.join(', ')}${misspellingNote}`;
  const location = cfg.places?.get(undeclaredNames[0] ?? '') ?? spanLocation(missing[0].span);
  const intended = closestName(undeclaredNames[0] ?? '', missingNames);
  const hint = intended
    ? `Write ${intended} instead of ${undeclaredNames[0]}.`
    : missingConstantHint(missing, syntax);
  throw new SpecError('missing-constant', message, hint, location);
}

function checkReplacement(
  { name, value, module }: CfgConstant,
  constants: readonly string[],
  cfg: Cfg,
  syntax: SpecSyntax,
): void {
  if (module !== undefined && !syntax.modules.includes(module))
    throw cfgError(
      cfg,
      module,
      `the cfg names the module ${module}, which ${syntax.root} does not use`,
      'Correct the name of the module, or remove it.',
    );
  const replacedDefinition = module === undefined ? syntax.named(name) : undefined;
  // SANY exports symbols such as \o under one of several spellings.
  if (module === undefined && replacedDefinition === undefined && /\w/.test(name[0]!)) {
    const message = `the cfg sets ${name}, but ${syntax.root} declares no such constant`;
    const hint = `Its constants are: ${constants.join(', ') || 'none'}.`;
    throw new SpecError('unknown-constant', message, hint, cfg.places?.get(name));
  }
  const replacement = syntax.named(value);
  if (replacement === undefined)
    throw undefinedNameError(cfg, value, `the cfg replaces ${name} by`, syntax);
  if (replacedDefinition !== undefined && replacedDefinition.arity !== replacement.arity)
    throw cfgError(
      cfg,
      name,
      `${name} and its replacement ${value} take different numbers of arguments`,
      `Give ${value} as many parameters as ${name} has.`,
    );
}
