import { Serialized } from './serialized.decorator';
import { UsageRepository } from './usage.repository';

@Serialized('checkOut', 'checkIn')
export class LicencesService {
  constructor(
    private readonly usage: UsageRepository,
    private readonly total: number,
  ) {}

  async checkOut(): Promise<boolean> {
    const used = await this.usage.load();
    if (used >= this.total) return false;
    await this.usage.save(used + 1);
    return true;
  }

  async checkIn(): Promise<boolean> {
    const used = await this.usage.load();
    if (used === 0) return false;
    await this.usage.save(used - 1);
    return true;
  }
}
