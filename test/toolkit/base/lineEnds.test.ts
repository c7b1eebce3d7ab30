import { expect, it } from 'vitest';
import { LineEndConverter } from '../../../conformance/base/io/lineEnds.ts';

const text = Buffer.from('a\rZoë\r\nb\n\rc\r\n');

it.each([...text.keys()])('converts every line end if a chunk ends at byte %i', (end) => {
  const converter = new LineEndConverter();
  const chunks = [text.subarray(0, end), text.subarray(end)].map((each) => converter.convert(each));
  expect(Buffer.concat(chunks).toString()).toBe('a\nZoë\nb\n\nc\n');
});
