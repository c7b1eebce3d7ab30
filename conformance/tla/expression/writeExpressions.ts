/** Compiles parsed expressions under a cfg, which needs only the constants that they use. */
import { CfgMismatch, UnsupportedError } from '../engine/entry/values.ts';
import type { Cfg, CfgConstant } from '../spec/cfg.ts';
import { missingConstantFlags } from '../spec/mistakes/missingConstants.ts';
import type { Definition } from '../spec/syntax.ts';
import { ExpressionError } from './expressionError.ts';
import { expressionModule, type ParsedExpressions } from './parser.ts';
import type { UnitData } from './unit.ts';
import { UnitWriter, type Source } from './unitWriter.ts';

/** The visible names that the expressions may use, also through the cfg's substitutions. */
export function usedDefinitions(
  { syntax, definitions }: ParsedExpressions,
  constants: readonly CfgConstant[],
): Definition[] {
  let used = syntax.usedBy([...definitions.values()]);
  for (let count = 0; count < used.length;) {
    count = used.length;
    const names = new Set(used.map(({ name }) => name));
    const substituted = constants.filter(({ name, kind }) => kind === '<-' && names.has(name));
    used = syntax.usedBy([...used, ...substituted.map(({ value }) => syntax.named(value))]);
  }
  const visible = new Set(syntax.visible);
  return used.filter((each) => visible.has(each));
}

export function writeExpressions(parsed: ParsedExpressions, cfg: Cfg): Source<UnitData> {
  const { syntax, definitions, modelValues } = parsed;
  const constants = [
    ...cfg.constants,
    ...modelValues.map((name): CfgConstant => ({ name, kind: '=', value: name })),
  ];
  try {
    const unit = new UnitWriter(syntax, { ...cfg, constants });
    return unit.finish([...definitions].map(([text, each]) => unit.expression(each, text)));
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw error;
    const missing = usedDefinitions(parsed, constants).filter(
      ({ kind, name }) => kind === 'constant' && !constants.some((each) => each.name === name),
    );
    if (error instanceof CfgMismatch && missing.length > 0) {
      const names = missing.map(({ name }) => name).join(', ');
      throw new ExpressionError(
        `the expression needs a value for ${names}`,
        missingConstantFlags(missing, syntax),
      );
    }
    const { message } =
      error.span?.module === expressionModule ? new UnsupportedError(error.what) : error;
    throw new ExpressionError(
      message,
      'Rewrite that part, or replace its definition with --constant NAME=VALUE.',
    );
  }
}
