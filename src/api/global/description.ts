/** Builds the part of a table description that covers its replicas, in AWS's format. */
import type { Json } from '../errors.ts';
import type { Member, SettingValues, Table } from '../table/table.ts';
import { arnOf, withRegion } from '../table/tableArn.ts';
import { isVectorIndex } from '../vector/vectorDefinitions.ts';
import { isGlobal, isStrong, othersOf, passingStatus, selfOf } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { ofIndex } from './settings.ts';

const statuses = {
  filling: 'CREATING',
  active: 'ACTIVE',
  parting: 'UPDATING',
  leaving: 'DELETING',
  gone: 'DELETING',
} as const;

/** The mode that AWS reports for every global table whose replicas belong to one account. */
const settingsMode = { GlobalTableSettingsReplicationMode: 'ENABLED_WITH_OVERRIDES' };

export const statusOf = ({ state }: Member): string => statuses[state];

function overridesDescription(values: SettingValues, of = ''): Json {
  const [read, maxRead] = [values[`${of}read`], values[`${of}maxRead`]];
  return {
    ...(read !== undefined && { ProvisionedThroughputOverride: { ReadCapacityUnits: read } }),
    ...(maxRead !== undefined && { OnDemandThroughputOverride: { MaxReadRequestUnits: maxRead } }),
  };
}

function replicaDescription(table: Replica, member: Member): Json {
  const { values, overrides } = table.replication.settings;
  const own = overrides[member.region] ?? {};
  const tableClass = own['class'] ?? values['class'];
  const indexes = (table.global ?? []).filter((index) => !isVectorIndex(index));
  return {
    RegionName: member.region,
    ReplicaStatus: statusOf(member),
    ReplicaArn: withRegion(arnOf(table.name), member.region),
    ...settingsMode,
    ...overridesDescription(own),
    ...(tableClass !== undefined && { ReplicaTableClassSummary: { TableClass: tableClass } }),
    ...(indexes.length > 0 && {
      GlobalSecondaryIndexes: indexes.map(({ name }) => ({
        IndexName: name,
        ...overridesDescription(own, ofIndex(name)),
      })),
    }),
  };
}

export function replicasDescription(table: Table): Json {
  if (!isGlobal(table)) return {};
  const { kind, mayPart = false } = table.replication;
  if (kind === 'legacy') return { GlobalTableVersion: '2017.11.29' };
  const others = othersOf(table);
  const witnesses = others.filter(({ isWitness }) => isWitness === true);
  const isChanging = [selfOf(table), ...others].some(({ state }) => state !== 'active');
  return {
    ...(isChanging &&
      table.status === 'ACTIVE' && { TableStatus: passingStatus(table) ?? 'UPDATING' }),
    GlobalTableVersion: '2019.11.21',
    ...settingsMode,
    Replicas: others.flatMap((each) => (each.isWitness ? [] : replicaDescription(table, each))),
    ...(isStrong(table)
      ? { MultiRegionConsistency: 'STRONG' }
      : { DisassociationProtectionEnabled: !mayPart }),
    ...(witnesses.length > 0 && {
      GlobalTableWitnesses: witnesses.map((each) => ({
        RegionName: each.region,
        WitnessStatus: statusOf(each),
      })),
    }),
  };
}
