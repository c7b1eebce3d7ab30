/** The API operations that apply only to global tables. */
import type { Operation } from '../context.ts';
import {
  createGlobalTable,
  describeGlobalTable,
  listGlobalTables,
  updateGlobalTable,
} from './legacy.ts';
import {
  describeGlobalTableSettings,
  describeTableReplicaAutoScaling,
  updateGlobalTableSettings,
  updateTableReplicaAutoScaling,
} from './replicaSettings.ts';
import { rethrowRegionError } from './replicaUpdates.ts';

const withRegionErrors =
  (operation: Operation): Operation =>
  (params, context, caller) =>
    Promise.resolve(operation(params, context, caller)).catch(rethrowRegionError);

export const globalOperations: Readonly<Record<string, Operation>> = {
  CreateGlobalTable: withRegionErrors(createGlobalTable),
  DescribeGlobalTable: describeGlobalTable,
  DescribeGlobalTableSettings: withRegionErrors(describeGlobalTableSettings),
  DescribeTableReplicaAutoScaling: describeTableReplicaAutoScaling,
  ListGlobalTables: listGlobalTables,
  UpdateGlobalTable: withRegionErrors(updateGlobalTable),
  UpdateGlobalTableSettings: withRegionErrors(updateGlobalTableSettings),
  UpdateTableReplicaAutoScaling: updateTableReplicaAutoScaling,
};
