/**
 * The lints that need no states. Every command that judges a spec takes them from here, so a new
 * one reaches all of them.
 */
import type { Cfg } from '../../../tla/spec/cfg.ts';
import type { Span, SpecSyntax } from '../../../tla/spec/syntax.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import { specClosure } from '../../../tla/modules/specClosure.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import { isModelProblem } from '../engineSearch.ts';
import type { Lint } from '../checkTypes.ts';
import { assumedProperties } from './assumedProperties.ts';
import { misalignedBullets } from './bullets.ts';
import { bypassedOverrides } from './bypassedOverrides.ts';
import { formulaLints, gapsOfLints, replacedActions, replacedProperties } from './formulaLints.ts';
import { misspeltBooleans, unknownStrings } from './literals.ts';
import { lookalikes } from './lookalikes.ts';
import { SpecTerms, type PropertyTerms } from './modelTerms.ts';
import { stringsForModelValues, unreachableValues } from './modelValues.ts';
import { omittedActions } from './omittedActions.ts';
import {
  constantProperties,
  existentialImplications,
  initialPremises,
  statePredicateProperties,
} from './trivialProperties.ts';
import { changedAndUnchanged } from './unchanged.ts';

/** `goals` are the definitions that are used although neither the spec nor the cfg names them. */
export type StaticLint = (model: SpecTerms, goals: readonly string[]) => Lint[];

const propertiesOf = (model: SpecTerms): PropertyTerms[] =>
  model.propertyTerms([...model.cfg.invariants, ...model.cfg.properties]);

const asSuspect = (lints: readonly Lint[]): Lint[] =>
  lints.map((lint) => ({ ...lint, gap: 'suspect-formula' }));

/** These mistakes may also explain a violation. */
export const textLints: readonly StaticLint[] = [
  (model) => asSuspect(misalignedBullets(model)),
  (model) => asSuspect(changedAndUnchanged(model)),
  (model) => asSuspect(stringsForModelValues(model)),
  (model) => asSuspect(misspeltBooleans(model)),
  (model) => asSuspect(lookalikes(model)),
  bypassedOverrides,
];

export const passLints: readonly StaticLint[] = [
  statePredicateProperties,
  initialPremises,
  constantProperties,
  existentialImplications,
];

/** One mistake often trips several lints, so these are dropped where another one was found. */
export const fallbackLints: readonly StaticLint[] = [
  replacedProperties,
  replacedActions,
  (model) => formulaLints(model, propertiesOf(model)),
  (model) => unknownStrings(model, propertiesOf(model)),
  (model) => unreachableValues(model, propertiesOf(model)),
  assumedProperties,
  omittedActions,
];

const isSameLine = (first: Span, second: Span): boolean =>
  first.module === second.module && first.line === second.line;

/** A second check may settle such a lint, so it neither replaces another kind nor yields to one. */
const isDoubt = ({ gap }: Lint): boolean => gap === 'initial-states-only';

const explains = (first: Lint, second: Lint): boolean =>
  isDoubt(first) === isDoubt(second) &&
  ((second.property !== undefined && first.property === second.property) ||
    isSameLine(first.span, second.span));

export const unexplained = (lints: readonly Lint[], found: readonly Lint[]): Lint[] =>
  lints.filter((lint) => !found.some((each) => explains(each, lint)));

/** A lint is silent if the engine cannot read its part of the spec. */
export function unlessUnsupported<T>(work: () => Promise<T>): Promise<T | undefined> | undefined;
export function unlessUnsupported<T>(work: () => T): T | undefined;
export function unlessUnsupported(work: () => unknown): unknown {
  const ignore = (error: unknown): undefined => {
    if (!isModelProblem(error)) throw error;
    return undefined;
  };
  try {
    const result = work();
    return result instanceof Promise ? result.catch(ignore) : result;
  } catch (error) {
    return ignore(error);
  }
}

/** Even a check that runs no other lint must not pass with an override that was not applied. */
export function bypassGaps(syntax: SpecSyntax, cfg: Cfg): Gap[] {
  const lints = unlessUnsupported(() => bypassedOverrides(new SpecTerms(syntax, cfg), []));
  return gapsOfLints(lints ?? []);
}

interface ParsedModel {
  readonly source: SpecSource;
  readonly syntax: SpecSyntax;
  /** It names the invariants and properties that the command checks. */
  readonly cfg: Cfg;
}

/** The lints of a pass that no model check has reached. `own` are those of the command. */
export function staticLints(
  { source, syntax, cfg }: ParsedModel,
  own: readonly StaticLint[] = [],
  goals: readonly string[] = [],
): Lint[] {
  const { files } = specClosure(source.module, source.libraryPaths ?? []);
  const model = unlessUnsupported(() => new SpecTerms(syntax, cfg, files));
  const run = (lint: StaticLint): Lint[] =>
    (model && unlessUnsupported(() => lint(model, goals))) ?? [];
  const found = [...own, ...textLints, ...passLints].flatMap(run);
  for (const lint of fallbackLints) found.push(...unexplained(run(lint), found));
  return found;
}
