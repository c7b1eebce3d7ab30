// Some operators of the CommunityModules exist only as Java code, with a placeholder such as TRUE
// for a definition. TLC would evaluate the placeholder without a warning. In the temporary copy
// that TLC runs on, each therefore gets a guard: a condition that fails to evaluate, with an error
// that quotes the operator's name. If the Java code is loaded, TLC never evaluates the definition,
// so the guard has no effect.

import { withoutComments } from '../modules/specText.ts';
import { replacedModules, withJavaDefinitions } from './javaDefinitions.ts';
import type { TlcOutput } from './result.ts';

/** The arity of each placeholder operator, by module. */
const placeholders = new Map<string, Readonly<Record<string, number>>>(
  Object.entries({
    // These stand for any value, which only a symbolic checker can consider.
    Apalache: { Gen: 1, Guess: 1 },
    CSV: { CSVRead: 3, CSVRecords: 1, CSVWrite: 3, CSVWriteRecord: 4 },
    GraphViz: { DotDiGraph: 3 },
    IOUtils: {
      atoi: 1,
      Deserialize: 2,
      Serialize: 3,
      IODeserialize: 2,
      IOSerialize: 3,
      IOEnv: 0,
      IOExec: 1,
      IOExecTemplate: 2,
      IOEnvExec: 2,
      IOEnvExecTemplate: 3,
    },
    Json: {
      JsonDeserialize: 1,
      JsonSerialize: 2,
      ndJsonDeserialize: 1,
      ndJsonSerialize: 2,
      ToJson: 1,
      ToJsonArray: 1,
      ToJsonObject: 1,
    },
    Statistics: { ChiSquare: 3 },
    SVG: { NodeOfRingNetwork: 5, NodesOfDirectedMultiGraph: 3, SVGElemToString: 1 },
    TLCExt: {
      AssertError: 2,
      CounterExample: 0,
      PickSuccessor: 1,
      TLCDefer: 1,
      TLCEvalDefinition: 1,
      TLCFP: 1,
      TLCGetOrDefault: 2,
      TLCModelValue: 1,
      ToTrace: 1,
      Trace: 0,
    },
    // CausalOrder has a real TLA+ definition, but it is unusable: it searches all sequences over
    // the log.
    VectorClocks: { CausalOrder: 4 },
  }),
);

/** Undefined if the module has no placeholder of this name. */
export function placeholderArity(module: string, name: string): number | undefined {
  const arities = placeholders.get(module) ?? {};
  return Object.hasOwn(arities, name) ? arities[name] : undefined;
}

const placeholderBodyPattern =
  /^\s*(?:TRUE\b|FALSE\b|CHOOSE \w+ ?(?::|\\in\s+(?:\{ f \\in|Int\b|Nat\b|STRING\b|\[|\w+ ?: TRUE))|\d|""|<< ?>>|\{ ?\}|\[ ?x \|-> 0|IF DOMAIN value = \{\})/;

const guardMarker = 'whose Java code is not loaded';

const guard = (module: string, name: string): string =>
  `IF "${name} of module ${module}, ${guardMarker}" = TRUE THEN TRUE ELSE`;

/** Guarded definitions of all placeholders of a module. */
export const placeholderDefinitions = (module: string): string[] =>
  Object.entries(placeholders.get(module) ?? {}).map(([name, arity]) => {
    const params = Array.from({ length: arity }, (_, i) => `BisimArgument${i}`).join(', ');
    return `${name}${params && `(${params})`} == ${guard(module, name)} FALSE`;
  });

/**
 * Makes a guarded operator with at most one parameter return a value in the given cases, instead of
 * failing.
 */
export function withKnownCases(
  text: string,
  name: string,
  cases: (parameter: string) => readonly (readonly [condition: string, value: string])[],
): string {
  const definitionHeadPattern = new RegExp(
    String.raw`\b${name}\s*(?:\((\w+)\)\s*)?==(?= IF "${name} of module)`,
  );
  return text.replace(definitionHeadPattern, (matchedText, parameter: string) =>
    [
      matchedText,
      ...cases(parameter).map(([condition, value]) => `IF ${condition} THEN ${value} ELSE`),
    ].join(' '),
  );
}

/** The modules that `guardPlaceholders` may change. */
export const guardedModules: readonly string[] = [...placeholders.keys(), ...replacedModules];

/**
 * Makes each placeholder of a module fail with its name, or inserts the module's replacement
 * definitions. Line numbers are preserved.
 */
export function guardPlaceholders(module: string, text: string): string {
  const names = placeholders.get(module);
  if (names === undefined) return withJavaDefinitions(module, text);
  const definitionHeadPattern = new RegExp(
    String.raw`^[ \t]*(${Object.keys(names).join('|')})\s*(?:\([\w\s,()]*\)\s*)?==`,
    'gm',
  );
  return text.replace(definitionHeadPattern, (matchedText, name: string, offset: number) => {
    // A user's own module of this name may have a real definition.
    if (!placeholderBodyPattern.test(withoutComments(text.slice(offset + matchedText.length))))
      return matchedText;
    return `${matchedText} ${guard(module, name)}`;
  });
}

/** Returns the operator whose guard this text quotes, in the form "CSVRead of module CSV". */
function findGuardedOperator(text: string): string | undefined {
  if (!text.includes(guardMarker)) return undefined;
  return new RegExp(String.raw`\b(\w+ of module \w+), ${guardMarker}`).exec(text)?.[1];
}

/**
 * Makes a run that stopped at a placeholder inconclusive, because the spec is not at fault.
 * Undefined for any other run.
 */
export function stoppedAtPlaceholder(output: TlcOutput): TlcOutput | undefined {
  const operator = findGuardedOperator(output.message ?? '');
  if (operator === undefined) return undefined;
  if (operator.endsWith(' Apalache')) {
    const message = `${operator} stands for any value, which only Apalache can consider.`;
    // The location is in our own module.
    const { location: _, ...rest } = output;
    return { ...rest, verdict: 'error', kind: 'evaluation', message, placeholder: operator };
  }
  const message = `${operator} cannot be evaluated: its TLA+ definition is only a placeholder for Java code, which is not loaded.`;
  return { ...output, verdict: 'unknown', kind: 'unsupported', message, placeholder: operator };
}
