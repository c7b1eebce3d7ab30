import { defineRunningBinding } from 'bisim';
import { create } from 'src/common';
import { QuotaService } from 'src/quota/quota.service';
import { FakeCounter } from './fake-counter';

export const binding = defineRunningBinding<{ service: QuotaService; counter: FakeCounter }>({
  name: 'quota',
  spec: 'specs/Quota.tla',
  model: 'specs/Quota.cfg',
  deterministic: true,
  overlap: { caller: [], faults: 1, recovers: true },
  start({ Limit }, _initial, runtime) {
    const counter = new FakeCounter();
    const providers = { counter: runtime.interleave(counter), plan: { requests: Number(Limit) } };
    return { counter, service: create(QuotaService, providers) };
  },
  actions: { Admit: ({ service }) => service.admit(), Renew: ({ service }) => service.renew() },
  observe: ({ counter }) => ({ used: counter.value }),
});
