/**
 * Handles `SSESpecification`. triad does not encrypt data at rest and has no KMS.
 *
 * Invariant: a table is marked as encrypted only by an endpoint that was started with
 * `--accept-sse`.
 */
import type { Context } from '../context.ts';
import { invalidValues, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from './table.ts';
import { account } from './tableArn.ts';

/** A placeholder for the AWS managed key of an account. */
const defaultKeyId = '00000000-0000-4000-8000-000000000000';
const keyLengthMax = 2_048;

function keyArnOf(id = defaultKeyId): string {
  if (id.startsWith('arn:')) return id;
  const resolvedId = id === 'alias/aws/dynamodb' ? defaultKeyId : id;
  return `arn:aws:kms:local:${account}:${resolvedId.startsWith('alias/') ? resolvedId : `key/${resolvedId}`}`;
}

/**
 * Returns the ARN of the requested key, null if the request disables KMS encryption, or undefined
 * if it has no `SSESpecification`.
 */
export function parseKmsKey(
  specification: Parameters | undefined,
  { acceptsSse }: Context,
): string | null | undefined {
  if (specification === undefined) return undefined;
  const [type, id] = [specification.text('SSEType'), specification.text('KMSMasterKeyId')];
  if (type === 'AES256') throw invalidValues('SSEType AES256 is not supported');
  if (id !== undefined && type === undefined)
    throw invalidValues('SSEType KMS is required if KMSMasterKeyId is specified');
  if (specification.flag('Enabled') !== true) {
    if (type === undefined) return null;
    throw invalidValues('SSEType can not be specified if Enabled is false');
  }
  if (id !== undefined && (id === '' || id.length > keyLengthMax))
    throw invalidValues(`KMSMasterKeyId must have 1 to ${keyLengthMax} characters`);
  if (acceptsSse) return keyArnOf(id);
  throw validation(
    'SSESpecification is not accepted because this endpoint does not encrypt data at rest. ' +
      "If the region's disks and archive are encrypted, start the endpoint with --accept-sse",
  );
}

export function withKmsKey({ kmsKey: before, ...table }: Table, key: string | null): Table {
  if (key !== null) return { ...table, kmsKey: key };
  if (before === undefined) throw invalidValues('Table is already encrypted by default');
  return table;
}

export const encryptionDescription = ({ kmsKey }: Table): Json =>
  kmsKey === undefined
    ? {}
    : { SSEDescription: { Status: 'ENABLED', SSEType: 'KMS', KMSMasterKeyArn: kmsKey } };
