/** The IAM actions that table policies and stream policies can refer to. */
import { inputs } from '../input/inputs.ts';

const policyActions = ['DeleteResourcePolicy', 'GetResourcePolicy', 'PutResourcePolicy'];
const streamReadActions = ['DescribeStream', 'GetRecords', 'GetShardIterator'];

/** Operations on the account, backups and jobs. Every other operation applies to a table. */
const nonTableOperations =
  /^(CreateTable|ImportTable|RestoreTableFromBackup|DescribeLimits|DescribeEndpoints|(Describe|Delete)(Backup|Export|Import)|List(?!Tags).*|.*GlobalTable.*)$/;

/** Actions that name one part of a transaction or a PartiQL request. */
const subrequestActions = [
  'ConditionCheckItem',
  'PartiQLDelete',
  'PartiQLInsert',
  'PartiQLSelect',
  'PartiQLUpdate',
];

/**
 * Actions that only AWS's own services perform. No request has such a name, and replication between
 * regions does not consult policies.
 */
export const serviceActions = [
  'AssociateTableReplica',
  'CreateTableReplica',
  'DeleteTableReplica',
  'DisassociateTableReplica',
  'ReadDataForReplication',
  'ReplicateSettings',
  'StartAwsBackupJob',
  'WriteDataForReplication',
];

export const streamActions: ReadonlySet<string> = new Set([...streamReadActions, ...policyActions]);

export const tableActions: ReadonlySet<string> = new Set(
  [...inputs.keys(), ...subrequestActions, ...serviceActions].filter(
    (name) => !nonTableOperations.test(name) && !streamReadActions.includes(name),
  ),
);
