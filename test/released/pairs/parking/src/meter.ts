const tariff = require('./tariff') as { minutes: number };

export class Meter {
  private paidUntil = Date.now();

  get minutesLeft(): number {
    return Math.max(0, Math.ceil((this.paidUntil - Date.now()) / 60_000));
  }

  pay(): boolean {
    if (this.minutesLeft > 0) return false;
    this.paidUntil = Date.now() + tariff.minutes * 60_000;
    return true;
  }
}
