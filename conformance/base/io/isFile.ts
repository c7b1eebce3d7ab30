import { statSync } from 'node:fs';
import { attempt } from '../errors/attempt.ts';

export function isFile(path: string): boolean {
  return attempt(() => statSync(path).isFile()) ?? false;
}
