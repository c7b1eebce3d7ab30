/** Modules that use the definitions of Dial through each form of INSTANCE. */
const moduleText = (name: string, body: string): string =>
  `---- MODULE ${name} ----\n${body}\n====`;

export const dialFiles = {
  'Limits.tla': moduleText('Limits', 'EXTENDS Naturals\nTop == 2'),
  'Dial.tla': moduleText(
    'Dial',
    String.raw`EXTENDS Limits
VARIABLE n
Fits(k) == k <= Top
Start == 0
Init == n = Start
Next == Fits(n + 1) /\ n' = n + 1
Spec == Init /\ [][Next]_n`,
  ),
  'Panel.tla': moduleText(
    'Panel',
    String.raw`VARIABLE p
LOCAL Inner == INSTANCE Dial WITH n <- p
Room(k) == Inner!Fits(k)
Turn == Inner!Next`,
  ),
  'Root.tla': moduleText(
    'Root',
    String.raw`EXTENDS Limits
${moduleText('Nested', "VARIABLE m\nDelta == 1\nStep == m' = m + Delta")}
VARIABLE n
INSTANCE Nested WITH m <- n
INSTANCE Dial
Named == INSTANCE Dial
Shifted == INSTANCE Dial WITH n <- n + 1
Of(v) == INSTANCE Dial WITH n <- v
Board == INSTANCE Panel WITH p <- n
Alias(k) == Named!Fits(k)
Bulleted(k) == /\ Named!Fits(k)
Indirect(k) == Alias(k)
ShiftedAlias(k) == Shifted!Fits(k)
Deep(k) == Board!Room(k)
OfAlias(k) == Of(n)!Fits(k)
Stricter(k) == Named!Fits(k) /\ k > 0
FitsOne == Named!Fits(1)
First == Named!Start
Turn == Board!Turn /\ n >= 0
Four == 4
Roomy(k) == k <= 4
Wrapping(k) == Named!Fits(k) \/ k <= 4
Stay == UNCHANGED n
NamedNext == Named!Next
BoardNext == Board!Turn
OfNext == Of(n)!Next
OwnNext == Alias(n + 1) /\ n' = n + 1
MixedNext == Alias(n) /\ Named!Next
CopyNext == Fits(n) /\ Next
NamedSteps == [][Named!Next]_n
Refines == [][Board!Turn]_n`,
  ),
};

export const cfgOf = (sections: string, constants: string): string =>
  `INIT Init ${sections} CHECK_DEADLOCK FALSE CONSTANTS ${constants}`;

export const roomy = 'Fits <- [Dial] Roomy';

/** Each model has 3 states, and 5 with the line of its fix. */
export const bypasses: [title: string, next: string, constants: string, line: string][] = [
  ['an unnamed INSTANCE', 'Next', 'Fits <- Roomy', roomy],
  ['a named INSTANCE', 'NamedNext', 'Named!Fits <- Roomy', roomy],
  ['an alias', 'NamedNext', 'Alias <- Roomy', roomy],
  ['an alias in a list', 'NamedNext', 'Bulleted <- Roomy', roomy],
  ['an alias of an alias', 'NamedNext', 'Indirect <- Roomy', roomy],
  ['an alias within two INSTANCEs', 'BoardNext', 'Deep <- Roomy', roomy],
  ['an alias in the module that it names', 'BoardNext', 'Room <- [Panel] Roomy', roomy],
  ['an alias into an INSTANCE with a parameter', 'OfNext', 'OfAlias <- Roomy', roomy],
  ['the same INSTANCE under another name', 'Next', 'Alias <- Roomy', roomy],
];
