/** Tests the advice for messages of the PlusCal translator, and how the engine's messages name a value. */
import { expect, it } from 'vitest';
import {
  describeValue,
  SetLike,
  type Value,
} from '../../../../conformance/tla/engine/value/value.ts';
import { taskError } from '../../../../conformance/project/tasks/taskError.ts';
import { translationError } from '../../../../conformance/tla/tlc/translatorErrors.ts';

/** The translator reports `message` at the ^ of `body`, which starts in line 3. */
function diagnose(body: string, message: string) {
  const text = `Max(a, b) == a\n(* --algorithm A\n${body}\nend algorithm *)`;
  const lines = text.slice(0, text.indexOf('^')).split('\n');
  const output = `Unrecoverable error:\n -- ${message} at line ${lines.length}, column ${lines.at(-1)!.length + 1}.`;
  return taskError('check', translationError('A.tla', text.replace('^', ''), output)).diagnostic;
}

const openIf = 'Expected "if" but found "process"';
const noSemicolon = 'Expected ";" but found ":="';

it.each([
  ['if a then skip;\nelse if b then skip;\nend if;\nend ^process;', openIf, 4, 'Write elsif'],
  [
    'if a then skip; else if b then skip; end if; end if;\nif c then skip;\nend ^process;',
    openIf,
    5,
    'Close each block',
  ],
  ['if a then skip; \\* else if\nend ^process;', openIf, 4, 'Close each block'],
  [
    'if a then skip;\nelif b ^then skip;',
    'Expected ":=" but found "then"',
    4,
    'elsif instead of elif',
  ],
  [
    '{ if (a) { skip }\nelsif (b) ^{ skip } }',
    'Expected ";" but found "{"',
    4,
    'else if instead of elsif',
  ],
  ['^Append(q[self], 1);', 'Macro Append undefined', 3, 'q[self] := Append(q[self], …);'],
  ['^Tail(q);', 'Macro Tail undefined', 3, 'q := Tail(q);'],
  ['^Max(1, 2);', 'Macro Max undefined', 3, 'x := Max(…);'],
  ['^PrintT(1);', 'Macro PrintT undefined', 3, 'print value;'],
  ['procedure Add(n)\n^Add(1);', 'Macro Add undefined', 4, 'call Add(…);'],
  ['macro Send(n)\n^Sned(1);', 'Macro Sned undefined', 4, 'Did you mean Send?'],
  ['x := {1} y[1] ^:= 2;', noSemicolon, 3, 'before the assignment to y, in this line'],
  ['x := 1\n  y ^:= 2;', noSemicolon, 4, 'in the line above'],
  ['await x ^:= 2;', noSemicolon, 3, 'compares with ='],
])('advises on %j', (body, message, line, fix) => {
  expect(diagnose(body, message)).toMatchObject({ line, fix: expect.stringContaining(fix) });
});

it('names the type of a value once', () => {
  const unlisted = Object.create(SetLike.prototype) as Value;
  expect([1, unlisted].map(describeValue)).toEqual(['the integer 1', 'a set']);
});
