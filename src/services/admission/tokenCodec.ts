/**
 * Encodes routers' requests for admission tokens, and decodes the token servers' responses. A
 * request travels as the key of a read that is addressed to no group. `TokenRequest` and
 * `TokenResponse` in tableBuckets.ts document the fields. It also decodes what servers send each other.
 *
 * Invariant: Decoding validates its input, whichever process sent it.
 */
import { z } from 'zod/v3';
import type { TokenResponse, TokenRequest } from './tableBuckets.ts';
import type { FleetMessage } from './tokenServer.ts';

const requestPrefix = 'tokens ';

export const encodeTokenRequest = (request: TokenRequest): string =>
  requestPrefix + JSON.stringify(request);

const count = z.number().int().min(0);

const requestSchema = z.object({
  bucket: z.string(),
  router: z.string(),
  number: z.number().int(),
  wanted: z.number().min(0),
  refused: count,
  restarts: z.number().int().optional(),
  seen: z.object({ run: z.string(), left: count, agoMs: count }).optional(),
  units: z.number().positive(),
  isOnDemand: z.boolean(),
  isIdle: z.boolean().optional(),
  returned: z.object({ run: z.string(), grant: count, number: count, tokens: count }).optional(),
  ring: count.optional(),
});

const responseSchema = z.object({
  run: z.string(),
  tokens: count,
  laterMs: z.number().optional(),
  units: z.number(),
  left: count,
  grant: count.optional(),
  servers: z
    .array(z.object({ id: z.string(), hostPort: z.string() }))
    .min(1)
    .optional(),
});

const fleetMessageSchema = z.object({
  reports: z.array(
    z.object({
      bucket: z.string(),
      units: z.number().positive(),
      isOnDemand: z.boolean(),
      sentMs: z.number().int(),
      level: z.number().int(),
      granted: z.number().int(),
      isCopy: z.boolean(),
    }),
  ),
  isComplete: z.boolean(),
});

/** Parses and validates JSON from another node. Returns undefined if it is invalid. */
export function parseValidJson<T>(schema: z.ZodType<T>, text: string): T | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** Returns undefined if the key is not a token request. */
export const decodeTokenRequest = (key: string): TokenRequest | undefined =>
  key.startsWith(requestPrefix)
    ? (parseValidJson(requestSchema, key.slice(requestPrefix.length)) as TokenRequest | undefined)
    : undefined;

/** Returns undefined if the node has no level of the bucket yet. */
export const decodeTokenResponse = (text: string | null): TokenResponse | undefined =>
  text === null ? undefined : (parseValidJson(responseSchema, text) as TokenResponse | undefined);

export const decodeFleetMessage = (text: string): FleetMessage | undefined =>
  parseValidJson(fleetMessageSchema, text);
