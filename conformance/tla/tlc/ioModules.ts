// Stubs for the modules through which a spec reads input, such as a log to validate. TLC 1.7 has
// none of these modules, and almost all of their operators exist only as Java code, so signatures
// are enough. In the definitions below, `$` stands for a prefix that keeps local names distinct
// from those of the user's spec.

import type { LibraryModule } from './proofLibrary/modules.ts';
import { placeholderDefinitions } from './placeholders.ts';
import { replacementPrefix } from './javaDefinitions.ts';

function stubModule(
  name: string,
  uses: readonly string[] = [],
  definitions: readonly string[] = [],
): [string, LibraryModule] {
  const operators = [...placeholderDefinitions(name), ...definitions];
  return [
    name,
    { uses, operators: operators.map((each) => each.replaceAll('$', replacementPrefix)) },
  ];
}

export const ioModules: ReadonlyMap<string, LibraryModule> = new Map([
  stubModule('CSV'),
  stubModule('Json'),
  stubModule(
    'IOUtils',
    ['TLC', 'Naturals', 'Sequences'],
    [
      String.raw`zeroPadN($n, $width) == LET $pad[$k \in Nat] == IF $k <= Len(ToString($n)) THEN ToString($n) ELSE ToString(0) \o $pad[$k - 1] IN $pad[$width]`,
    ],
  ),
  stubModule(
    'TLCExt',
    ['TLC'],
    [
      'AssertEq($a, $b) == IF $a = $b THEN TRUE ELSE Print(<<$a, $b>>, FALSE)',
      'TLCNoOp($value) == $value',
      'TLCCache($value, $key) == $value',
      String.raw`TLCGetAndSet($key, $op(_, _), $value, $default) == CHOOSE $old \in {TLCGetOrDefault($key, $default)} : TLCSet($key, $op($old, $value))`,
    ],
  ),
]);

/**
 * The modules that the pre-release (rolling) builds of TLC 1.8 provide, and that need no stub
 * there.
 */
export const rollingModules: readonly string[] = ['Json', 'TLCExt'];
