/**
 * Encodes routers' token requests and decodes servers' responses. A request travels as the key of a
 * read that is addressed to no group.
 *
 * Invariant: Decoding validates its input, whichever process sent it.
 */
import { z } from 'zod/v3';
import type { TokensAnswer, TokensAsk } from './tableBuckets.ts';

const serverMark = 'tokens ';

export const tokensKey = (asked: TokensAsk): string => serverMark + JSON.stringify(asked);

const count = z.number().int().min(0);

const askSchema = z.object({
  bucket: z.string(),
  router: z.string(),
  number: z.number().int(),
  wanted: z.number().min(0),
  refused: count,
  restarts: z.number().int().optional(),
  seen: z.object({ run: z.string(), left: count, agoMs: count }).optional(),
  units: z.number().positive(),
  isOnDemand: z.boolean(),
});

const answerSchema = z.object({
  run: z.string(),
  tokens: count,
  laterMs: z.number().optional(),
  units: z.number(),
  left: count.optional(),
});

/** Parses and validates JSON from another node. Returns undefined if it is invalid. */
export function read<T>(schema: z.ZodType<T>, text: string): T | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** Returns undefined if the key is not a token request. */
export const askedIn = (key: string): TokensAsk | undefined =>
  key.startsWith(serverMark)
    ? (read(askSchema, key.slice(serverMark.length)) as TokensAsk | undefined)
    : undefined;

/**
 * Returns undefined if the response comes from a node of an earlier version, which has no token
 * server.
 */
export const readTokens = (text: string | null): TokensAnswer | undefined =>
  text === null ? undefined : (read(answerSchema, text) as TokensAnswer | undefined);
