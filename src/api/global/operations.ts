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
import { tellAway } from './replicaUpdates.ts';

const asking =
  (operation: Operation): Operation =>
  (given, context, caller) =>
    Promise.resolve(operation(given, context, caller)).catch(tellAway);

export const globalOperations: Readonly<Record<string, Operation>> = {
  CreateGlobalTable: asking(createGlobalTable),
  DescribeGlobalTable: describeGlobalTable,
  DescribeGlobalTableSettings: asking(describeGlobalTableSettings),
  DescribeTableReplicaAutoScaling: describeTableReplicaAutoScaling,
  ListGlobalTables: listGlobalTables,
  UpdateGlobalTable: asking(updateGlobalTable),
  UpdateGlobalTableSettings: asking(updateGlobalTableSettings),
  UpdateTableReplicaAutoScaling: updateTableReplicaAutoScaling,
};
