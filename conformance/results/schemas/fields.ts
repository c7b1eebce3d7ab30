/**
 * The schemas of fields that many reports have, and the two ways to keep a type and its schema alike.
 * Code that only needs a type imports it with `import type`, so that it does not load zod.
 */
import { z } from 'zod';
import type { TlcLocation } from '../../tla/tlc/result.ts';
import type { NamedArgument } from '../../tla/value/stepText.ts';

/**
 * For a type of a lower layer, which documents the fields: `z.object({ … } satisfies FieldsOf<T>)`
 * compiles only if it has exactly the fields of `T`. `z.ZodType<T>` would let it omit an optional one.
 */
export type FieldsOf<T> = { readonly [Name in keyof T]-?: z.ZodType<T[Name]> };

/** For code in a higher layer: the type of a schema's values, read-only at every depth. */
export type Infer<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;
type DeepReadonly<T> = T extends object ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> } : T;

export const count = z.number().int().nonnegative();

/** Maps names to values in TLA+ text. */
export const values = z.record(z.string(), z.string());

export const namedValue = z.object({
  name: z.string(),
  value: z.string(),
} satisfies FieldsOf<NamedArgument>);

export const location = z.object({
  file: z.string(),
  line: count,
  column: count,
} satisfies FieldsOf<TlcLocation>);
