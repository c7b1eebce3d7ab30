/**
 * Creates a table with 20 accounts and point-in-time recovery, and returns helpers for the tests
 * that use it.
 */
import { bankTable as TableName, booking, createBank } from './bankRequests.ts';
import type { RegionFixture } from './calmRegion.ts';

export async function recoverableBank({ endpoints, seconds }: RegionFixture) {
  const ask = endpoints.askUntilDone.bind(endpoints);
  await ask('CreateTable', createBank);
  await ask('UpdateContinuousBackups', {
    TableName,
    PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
  });
  for (let i = 0; i < 20; i += 1) await ask('UpdateItem', booking(`a${i}`, 0, i));
  const until = async (operation: string, request: object, text: string): Promise<void> => {
    for (let tries = 0; tries < 240; tries += 1, await seconds(0.25))
      if (JSON.stringify(await endpoints.ask(operation, request)).includes(text)) return;
    throw new Error(`${operation} never returns ${text}`);
  };
  const scan = async (
    name: string,
    parameters: object = { ConsistentRead: true },
  ): Promise<readonly string[]> => {
    await until('DescribeTable', { TableName: name }, '"TableStatus":"ACTIVE"');
    const { Items } = await ask('Scan', { TableName: name, ...parameters });
    return (Items as object[]).map((item) => JSON.stringify(item)).sort();
  };
  const backUp = async (): Promise<{ BackupArn: string }> => {
    const { BackupDetails } = await ask('CreateBackup', { TableName, BackupName: 'kept' });
    return { BackupArn: (BackupDetails as { BackupArn: string }).BackupArn };
  };
  return { ask, until, scan, backUp };
}
