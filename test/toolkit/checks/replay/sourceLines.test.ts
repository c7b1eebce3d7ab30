import { expect, it } from 'vitest';
import { withThrowingLine } from '../../../../conformance/checks/replay/sourceLines.ts';

it('quotes the line of TypeScript that Vitest has loaded', () => {
  const { stack } = new Error('here');
  expect(withThrowingLine(stack!)).toMatch(/\n +5 \| +const \{ stack \} = new Error/);
});

it('keeps a frame whose file does not exist', () => {
  const stack = `Error\n    at put (${import.meta.dirname}/missing.ts:3:1)`;
  expect(withThrowingLine(stack)).toBe(stack);
});

it('quotes the line of an anonymous asynchronous function', () => {
  const stack = `Error\n    at async ${import.meta.filename}:1:1`;
  expect(withThrowingLine(stack)).toMatch(/test.ts:1\n +1 \| import/);
});
