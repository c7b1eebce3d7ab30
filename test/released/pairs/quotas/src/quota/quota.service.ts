import { Inject } from 'src/common';
import { Counter, Plan } from './quota.interfaces';

export class QuotaService {
  private readonly limit = this.plan.requests;

  constructor(
    @Inject('counter') private readonly counter: Counter,
    @Inject('plan') private readonly plan: Plan,
  ) {}

  async admit(role = 'customer'): Promise<boolean> {
    if (role === 'staff') return true;
    if ((await this.counter.read()) >= this.limit) return false;
    return this.counter.incrementBelow(this.limit);
  }

  async renew(): Promise<void> {
    await this.counter.clear();
  }
}
