import { expect, it } from 'vitest';
import { isUntranslated } from '../../../../conformance/tla/modules/pluscal.ts';

it.each([
  ['no markers', true, ''],
  ['empty markers', true, '\\* BEGIN TRANSLATION\r\n\r\n\\* END TRANSLATION'],
  ['a translation', false, '\\* BEGIN TRANSLATION\nVARIABLE pc\n\\* END TRANSLATION'],
])('an algorithm with %s is untranslated: %s', (_, expected, below) => {
  expect(isUntranslated(`(* --algorithm A { { skip } } *)\n${below}`)).toBe(expected);
});
