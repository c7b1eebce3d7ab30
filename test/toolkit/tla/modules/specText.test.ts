import { expect, test } from 'vitest';
import { withoutComments } from '../../../../conformance/tla/modules/specText.ts';

test('removes comments, including nested ones, but keeps comment markers inside strings', () => {
  const text = `(* all (* of *) this *) about
---- MODULE M ---- (* here *)

EXTENDS Naturals \\* (* not open
Text == "(* \\" \\* kept *)" (* gone *)
(* "odd (* quote" *) *)
Next == TRUE
====`;
  expect(withoutComments(text)).toBe(
    '---- MODULE M ----\nEXTENDS Naturals\nText == "(* \\" \\* kept *)"\nNext == TRUE\n====',
  );
});
