/** A lock whose clients queue in `line`. Each function is one step; `undefined` means not enabled. */
export interface Lock {
  readonly holder: string | undefined;
  readonly line: readonly string[];
}

export const free: Lock = { holder: undefined, line: [] };

export function ask(lock: Lock, client: string): Lock | undefined {
  if (lock.holder === client || lock.line.includes(client)) return undefined;
  return { ...lock, line: [...lock.line, client] };
}

export function grant(lock: Lock): Lock | undefined {
  const [first, ...rest] = lock.line;
  if (lock.holder !== undefined || first === undefined) return undefined;
  return { holder: first, line: rest };
}

export function giveBack(lock: Lock, client: string): Lock | undefined {
  return lock.holder === client ? { ...lock, holder: undefined } : undefined;
}
