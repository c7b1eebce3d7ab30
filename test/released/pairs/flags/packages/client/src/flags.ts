import { once } from '@acme/utils';

export interface Api {
  enabledFlags(): Promise<string[]>;
  markUsed(flag: string): Promise<void>;
}

export class Flags {
  constructor(private readonly api: Api) {}

  @once
  private load(): Promise<string[]> {
    return this.api.enabledFlags();
  }

  async variant(flag: string): Promise<string> {
    const enabled = await this.load();
    await this.api.markUsed(flag);
    return enabled.includes(flag) ? 'on' : 'off';
  }
}
