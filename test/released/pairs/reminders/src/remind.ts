import type { Claims } from './claims.js';

export async function remind(claims: Claims, outbox: string[], invoice: string): Promise<string> {
  if (await claims.has(invoice)) return 'skipped';
  if (!(await claims.add(invoice))) return 'skipped';
  outbox.push(`Invoice ${invoice} is due`);
  return 'sent';
}
