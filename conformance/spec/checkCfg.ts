/**
 * Checks a cfg for the mistakes that TLC reports before it searches. Every command uses these
 * checks, so the same mistake always gets the same message. Nothing that TLC accepts is rejected.
 */
import { valueNext } from '../sources/pluscal.ts';
import { sectionList } from '../tlc/cfgSections.ts';
import { isOwnModelValue, namesIn, type Cfg, type CfgConstant } from './cfg.ts';
import { SpecError } from './specError.ts';
import { placeOf, type SpecSyntax } from './syntax.ts';

/**
 * A binding names only the spec. The cfg's file name is the only sign that the model has its own
 * root module, so the hint explains that convention.
 */
const correctName = (module: string): string =>
  `Correct the name in the cfg; or, where a module that extends ${module} defines it, name the cfg after that module: MC${module}.cfg or MC${module}-small.cfg beside MC${module}.tla.`;

const mistake = (cfg: Cfg, name: string, message: string): SpecError =>
  new SpecError('config', message, 'Correct the cfg.', cfg.places?.get(name));

function undefinedName(cfg: Cfg, name: string, use: string, { root }: SpecSyntax): SpecError {
  const message = `${use} ${name}, which ${root} does not define`;
  return new SpecError('unknown-operator', message, correctName(root), cfg.places?.get(name));
}

export function checkCfg(cfg: Cfg, syntax: SpecSyntax): void {
  checkConstants(cfg, syntax);
  if (cfg.specification !== undefined && (cfg.init ?? cfg.next) !== undefined)
    throw mistake(cfg, 'SPECIFICATION', 'the cfg has both SPECIFICATION and INIT or NEXT');
  for (const { field, keywords, takes, isOptional } of sectionList) {
    if (isOptional) continue;
    const use = `the cfg's ${takes === 'names' ? keywords[1] : keywords[0]} names`;
    for (const name of namesIn(cfg, field)) {
      if (name === 'TRUE' || name === 'FALSE') continue;
      const definition = syntax.named(name);
      if (definition === undefined) throw undefinedName(cfg, name, use, syntax);
      if (definition.arity > 0) throw mistake(cfg, name, `${use} ${name}, which takes arguments`);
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
  const others = cfg.constants
    .filter(
      (each) => !syntax.named(each.name) && each.module === undefined && !isOwnModelValue(each),
    )
    .map(({ name }) => name);
  const misspelt =
    others.length === 0
      ? ''
      : `, but sets ${others.join(', ')}, which ${syntax.root} does not declare`;
  const lacking = missing.map(({ name }) => name);
  const message = `the cfg gives no value to ${lacking.join(', ')}${misspelt}`;
  const place = cfg.places?.get(others[0] ?? '') ?? placeOf(missing[0].span);
  throw new SpecError('missing-constant', message, valueNext(lacking), place);
}

function checkReplacement(
  { name, value, module }: CfgConstant,
  constants: readonly string[],
  cfg: Cfg,
  syntax: SpecSyntax,
): void {
  if (module !== undefined && !syntax.modules.includes(module))
    throw mistake(
      cfg,
      module,
      `the cfg names the module ${module}, which ${syntax.root} does not use`,
    );
  const replaced = module === undefined ? syntax.named(name) : undefined;
  // SANY exports symbols such as \o under one of several spellings.
  if (module === undefined && replaced === undefined && /\w/.test(name[0]!)) {
    const message = `the cfg sets ${name}, but ${syntax.root} declares no such constant`;
    const next = `Its constants are: ${constants.join(', ') || 'none'}.`;
    throw new SpecError('unknown-constant', message, next, cfg.places?.get(name));
  }
  const by = syntax.named(value);
  if (by === undefined) throw undefinedName(cfg, value, `the cfg replaces ${name} by`, syntax);
  if (replaced !== undefined && replaced.arity !== by.arity)
    throw mistake(
      cfg,
      name,
      `${name} and its replacement ${value} take different numbers of arguments`,
    );
}
