/** A binding's `waivers`, before replay has read and validated them. */
import { resolve } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { isFile } from '../../base/io/isFile.ts';

/** Also true for a malformed field, which replay must reject. */
export function hasWaivers(binding: object): boolean {
  const waivers: unknown = Reflect.get(binding, 'waivers');
  return waivers !== undefined && (typeof waivers !== 'object' || filesOf(binding).length > 0);
}

/** The absolute paths of the waived failures that exist. */
export function waivedFiles(binding: object, root: string): string[] {
  return filesOf(binding)
    .map((file) => resolve(root, file))
    .filter(isFile);
}

const filesOf = (binding: object): string[] => Object.keys(Object(Reflect.get(binding, 'waivers')));

export const saveAgain =
  "Remove it from the binding's `waivers`. If the bug is still there, save it again with bisim replay --save FOLDER, and list the new file.";

export function unfitWaiver(file: string, problem: string): UsageError {
  const message = `the waived failure ${file} no longer fits the spec: ${problem}`;
  return new UsageError('waiver', message, saveAgain);
}
