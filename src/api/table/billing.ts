/** Parses a table's billing mode: provisioned throughput, or on demand. */
import { invalidValues, validation } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from './table.ts';

const unitsMax = 1e12;

export interface BillingRequest {
  readonly mode: string | undefined;
  /** Undefined if the request has no `ProvisionedThroughput`. */
  readonly units:
    | { readonly read: number | undefined; readonly write: number | undefined }
    | undefined;
}

export function parseBilling(input: Parameters): BillingRequest {
  const mode = input.text('BillingMode');
  const provisioned = input.nested('ProvisionedThroughput');
  const units = provisioned && {
    read: provisioned.integer('ReadCapacityUnits'),
    write: provisioned.integer('WriteCapacityUnits'),
  };
  return { mode, units };
}

/** Validates the request. The billing mode defaults to `PROVISIONED`. */
export function throughputOf({ mode, units }: BillingRequest): Pick<Table, 'throughput'> {
  if (mode === 'PAY_PER_REQUEST') {
    if (units === undefined) return {};
    throw invalidValues(
      'Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST',
    );
  }
  const { read, write } = units ?? {};
  if (read === undefined || write === undefined)
    throw invalidValues(
      'ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED',
    );
  for (const [name, value] of Object.entries({ Read: read, Write: write }))
    if (value > unitsMax)
      throw validation(`Given value ${value} for ${name}CapacityUnits is out of bounds`);
  return { throughput: { read, write } };
}
