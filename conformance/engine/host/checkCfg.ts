// Mistakes in a cfg that TLC reports before it searches. Where the engine decides alone, ignoring one
// would check a different model from the one that the user meant.

import type { Cfg } from '../../spec/cfg.ts';
import { SpecError } from '../../spec/specError.ts';
import type { SpecSyntax } from '../../spec/syntax.ts';
import { Refused } from '../refused.ts';
import { TermReader } from '../term.ts';

const mistake = (message: string): SpecError =>
  new SpecError('config', message, 'Correct the cfg.');

export function checkCfg(cfg: Cfg, syntax: SpecSyntax): void {
  const reader = new TermReader(syntax);
  const arityOf = (name: string): number | undefined => reader.named(name)?.params.length;
  if (cfg.specification !== undefined && (cfg.init ?? cfg.next) !== undefined)
    throw mistake('The cfg has both SPECIFICATION and INIT or NEXT.');
  const formulas = [
    [cfg.specification, cfg.init, cfg.next, cfg.view, cfg.symmetry],
    cfg.invariants,
    cfg.properties,
    cfg.constraints,
    cfg.actionConstraints,
    cfg.postcondition?.split(' '),
  ];
  for (const name of formulas.flat())
    if (name && arityOf(name)) throw mistake(`The cfg names ${name}, which takes arguments.`);
  const inRoot = cfg.constants.filter(({ module }) => module === undefined);
  for (const { name, value } of inRoot.filter(({ kind }) => kind === '<-')) {
    if (syntax.named(name) === undefined)
      throw mistake(`The cfg replaces ${name}, which the spec does not declare.`);
    const [before, after] = [arityOf(name), arityOf(value)];
    if (before !== undefined && after !== undefined && before !== after)
      throw mistake(`${name} and its replacement ${value} take different numbers of arguments.`);
    if (value !== name && inRoot.some((other) => other.name === value))
      throw new Refused(`what ${name} <- ${value} means when the cfg also replaces ${value}`);
  }
}
