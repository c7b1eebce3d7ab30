import type { Context } from '../../../src/api/context.ts';

/** Builds a `Context` from only the members that a test needs. The compiler checks their names. */
export const stubContext = (members: { [K in keyof Context]?: unknown }): Context =>
  members as Context;
