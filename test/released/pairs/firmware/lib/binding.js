import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import { report } from './devices.js';

const tables = scratchTables({
  tables: [
    {
      TableName: 'devices',
      KeySchema: [{ AttributeName: 'serial', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'serial', AttributeType: 'S' }],
    },
  ],
  items: { devices: [{ serial: 'd1', firmware: 0 }] },
});

export const binding = defineRunningBinding({
  name: 'firmware',
  stepMs: 60_000,
  spec: 'specs/Firmware.tla',
  model: 'specs/Firmware.cfg',
  deterministic: true,
  overlap: { caller: [] },
  start: async (_constants, _initial, runtime) => ({ db: await tables.client(runtime) }),
  actions: { Report: ({ db }, { v }) => report(db, 'd1', v) },
  async observe({ db }) {
    const { devices } = await db.dump();
    return { version: devices[0].firmware };
  },
});
