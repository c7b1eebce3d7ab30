/**
 * Declares the model values and the standard modules that the values in a generated module need.
 *
 * Invariant: each model value is declared as a constant exactly once. A cfg may assign a value such
 * as `n1 = n1` that only the cfg uses, as in `Server = {n1, n2}`, and the spec then does not
 * declare n1.
 */
import { type Cfg, type CfgConstant, isSelfNamedModelValue } from './cfg.ts';
import { declarationsOf, type SpecDeclarations } from './declarations.ts';
import { loadSyntax, type SpecSource } from './loadSpec.ts';
import { SpecError } from './specError.ts';

interface ModelValueDeclarations {
  /** The declarations to add to the generated module. */
  readonly lines: readonly string[];
  /** All constants of the generated module's cfg. */
  readonly constants: readonly CfgConstant[];
}

export async function declareModelValues(
  names: Iterable<string>,
  { constants }: Pick<Cfg, 'constants'>,
  source: SpecSource,
): Promise<ModelValueDeclarations> {
  const assignedNames = new Set(constants.map(({ name }) => name));
  const modelValueNames = [...names];
  const declared = constants.some(
    (each) => isSelfNamedModelValue(each) && modelValueNames.includes(each.name),
  )
    ? await declaredConstants(source, assignedNames)
    : assignedNames;
  const undeclaredNames = modelValueNames.filter((name) => !declared.has(name));
  const assignments = undeclaredNames
    .filter((name) => !assignedNames.has(name))
    .map((name) => ({ name, kind: '=' as const, value: name }));
  return {
    lines: undeclaredNames.length > 0 ? [`CONSTANTS ${undeclaredNames.join(', ')}`] : [],
    constants: [...constants, ...assignments],
  };
}

/**
 * If SANY's export cannot be read, assumes that the spec declares every name that the cfg assigns.
 */
async function declaredConstants(
  source: SpecSource,
  assignedNames: ReadonlySet<string>,
): Promise<ReadonlySet<string>> {
  try {
    const { constants, operators } = declarationsOf(await loadSyntax(source));
    // A cfg entry such as `None = None` may override a definition. That name then denotes the model
    // value, and needs no declaration.
    return new Set([
      ...constants,
      ...operators.map(({ name }) => name).filter((name) => assignedNames.has(name)),
    ]);
  } catch (error) {
    if (error instanceof SpecError) return assignedNames;
    throw error;
  }
}

/** The model values that a generated module must declare as constants before it can name them. */
export function undeclaredModelValues(
  { constants, variables, operators }: SpecDeclarations,
  cfg: Cfg,
  modelValues: Iterable<string>,
): string[] {
  const definedNames = new Set([...variables, ...operators.map(({ name }) => name)]);
  const overridden = cfg.constants.filter(
    (each) => isSelfNamedModelValue(each) && definedNames.has(each.name),
  );
  const declaredNames = new Set([...constants, ...overridden.map(({ name }) => name)]);
  const names = [...modelValues].filter((name) => !declaredNames.has(name));
  const clash = names.find((name) => definedNames.has(name));
  if (clash === undefined) return names;
  const message = `the model value ${clash} has the name of an operator or variable of the spec`;
  throw new SpecError('name-clash', message, 'Rename the model value in the cfg.');
}

/** The standard modules that values in these texts need, and that the spec may not extend. */
export const modulesForValues = (texts: readonly string[]): string[] =>
  Object.entries({ TLC: /:>|@@/, Integers: /(?:^|[=,({<>@])\s*-\d/ })
    .filter(([, pattern]) => texts.some((text) => pattern.test(text)))
    .map(([module]) => module);
