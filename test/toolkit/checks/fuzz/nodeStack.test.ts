import { expect, it } from 'vitest';
import { locateStack, stackOfNode } from '../../../../conformance/checks/fuzz/nodeStack.ts';

it('quotes the line of TypeScript that Vitest has loaded', () => {
  const { stack } = new Error('here');
  expect(locateStack(stack!).details).toMatch(/\n +5 \| +const \{ stack \} = new Error/);
});

it('keeps a frame whose file does not exist', () => {
  const stack = `Error\n    at put (${import.meta.dirname}/missing.ts:3:1)`;
  expect(locateStack(stack).details).toBe(stack);
});

it('quotes the line of an anonymous asynchronous function', () => {
  const stack = `Error\n    at async ${import.meta.filename}:1:1`;
  expect(locateStack(stack).details).toMatch(/test.ts:1\n +1 \| import/);
});

it('neither edits nor locates the lines of a message that look like frames', () => {
  const message = `wrong\n    at ${import.meta.url}:1:1\n    at node:fs:1:1`;
  const { error, frameCount } = stackOfNode(new Error(message));
  const { details, thrownAt } = locateStack(error!, frameCount);
  expect(details).toContain(message);
  expect(thrownAt?.line).toBeGreaterThan(1);
});
