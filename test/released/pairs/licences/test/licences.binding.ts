import { defineRunningBinding } from 'bisim';
import { LicencesService } from '../src/licences.service';
import { UsageRepository } from '../src/usage.repository';

export default defineRunningBinding<{ service: LicencesService; usage: UsageRepository }>({
  name: 'licences',
  spec: 'specs/Licences.tla',
  model: 'specs/Licences.cfg',
  deterministic: true,
  overlap: { caller: [] },
  start({ Total }, _initial, runtime) {
    const usage = new UsageRepository();
    return { usage, service: new LicencesService(runtime.interleave(usage), Number(Total)) };
  },
  actions: {
    CheckOut: ({ service }) => service.checkOut(),
    CheckIn: ({ service }) => service.checkIn(),
  },
  observe: ({ usage }) => ({ used: usage.used }),
});
