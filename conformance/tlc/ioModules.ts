// Stubs for the modules through which trace specs read their input. TLC 1.7 has none of them, and
// almost all of their operators exist only as Java code, so signatures are enough.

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

/** The modules that TLC 1.8 provides itself, and that need no stub there. */
export const rollingModules: readonly string[] = ['Json', 'TLCExt'];
