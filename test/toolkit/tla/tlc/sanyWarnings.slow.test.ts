/** Tests the parsing of the warnings that SANY, the TLA+ parser, prints for a spec. */
import { describe, expect, it } from 'vitest';
import { SanyMessages } from '../../../../conformance/tla/tlc/sanyMessages.ts';

function warningsOf(text: string): readonly string[] {
  const messages = new SanyMessages();
  for (const line of text.split('\n')) messages.line(line);
  return messages.warnings();
}

describe('SANY warnings', () => {
  it('report PlusCal that changed since its translation, with one message per module', () => {
    const output = `Parsing file /w/Pump.tla
!! WARNING: The PlusCal algorithm in module Pump has changed since its last translation.
!! WARNING: The TLA+ translation in module Pipe has changed since its last translation.
!! WARNING: The PlusCal algorithm and its TLA+ translation in module Lock filename since the last translation.
Parsing file /tmp/Naturals.tla
Semantic processing of module Naturals`;
    expect(warningsOf(output)).toEqual([
      'The PlusCal algorithm in module Pump has changed since its last translation.',
      'The TLA+ translation in module Pipe has changed since its last translation.',
      'The PlusCal algorithm and its TLA+ translation in module Lock have changed since the last translation.',
    ]);
  });

  it('have a location, and are joined into one line', () => {
    const output = `Semantic processing of module Top
Semantic errors in global context:


*** Warnings: 2

line 3, col 1 to line 3, col 6 of module Low

Warning: the definition of 'A' conflicts with 
its definition at line 3, col 1 to line 3, col 6 of module Mid.


line 9, col 2 to line 9, col 6 of module Low

Something else.

`;
    expect(warningsOf(output)).toEqual([
      "Low.tla:3:1: the definition of 'A' conflicts with its definition at line 3, col 1 to line 3, col 6 of module Mid.",
      'Low.tla:9:2: Something else.',
    ]);
  });

  it('cite the location in the text that the user wrote', () => {
    const messages = new SanyMessages();
    messages.line('line 30, col 2 to line 30, col 6 of module Low');
    messages.line('Something.');
    expect(messages.warnings((location) => ({ ...location, line: 7 }))).toEqual([
      'Low.tla:7:2: Something.',
    ]);
  });

  it('exclude errors, but include the warnings printed with them', () => {
    const output = `Semantic errors:

*** Errors: 1

line 4, col 1 to line 4, col 12 of module Top

Operator A already defined or declared.


*** Warnings: 1

line 4, col 1 to line 4, col 12 of module Top

Multiple declarations or definitions for symbol A.  
This duplicates the one at line 3, col 1 to line 3, col 6 of module Low.
`;
    expect(warningsOf(output)).toEqual([
      'Top.tla:4:1: Multiple declarations or definitions for symbol A. This duplicates the one at line 3, col 1 to line 3, col 6 of module Low.',
    ]);
    expect(warningsOf('***Parse Error***\nWas expecting "X"\n\nResidual stack trace')).toEqual([]);
  });

  it('are recognized in the format of newer versions', () => {
    const output = `Labels added.
Warnings (1) during syntax parsing of Counter:


In module Counter

The PlusCal algorithm in module Counter has changed since its last translation.


Linting of module Counter`;
    expect(warningsOf(output)).toContain(
      'The PlusCal algorithm in module Counter has changed since its last translation.',
    );
  });
});
