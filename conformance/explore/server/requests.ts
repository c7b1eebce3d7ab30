// The requests that the server accepts. Each is a method of ExplorerApi.

import { z } from 'zod';
import type { ExplorerApi } from '../api.ts';

export type Method = keyof ExplorerApi;

const count = z.number().int().nonnegative();
const name = z.string().max(4096);
const expression = z.string().max(100_000);

export const requestSchemas = {
  overview: z.object({
    wait: z.object({ revision: count, error: z.string().optional() }).optional(),
  }),
  scenario: z.object({ index: count }),
  follow: z.object({
    from: count,
    keys: z.array(name).max(200_000),
    limit: count.max(100).optional(),
  }),
  view: z.object({ node: count, limit: count.max(100).optional() }),
  successors: z.object({ node: count, action: name, offset: count, limit: count.max(10_000) }),
  evaluate: z.object({ expression, nodes: z.array(count).max(200_000) }),
  search: z.object({ from: count, goal: expression.optional() }),
  save: z.object({ node: count, format: z.enum(['itf', 'vitest']), file: name }),
} satisfies Record<Method, z.ZodType>;

export function isMethod(text: string): text is Method {
  return Object.hasOwn(requestSchemas, text);
}
