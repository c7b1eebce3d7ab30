/**
 * Repairs the damaged log records of one replica from copies elsewhere; spec:
 * specs/repair/LogRepair.tla. A copy is accepted only if it has the checksum of the record that was
 * written, so the replica gets back exactly its own log.
 */

/** A record's contents, and their checksum as the receiver has computed it. */
export interface Copy<Body> {
  readonly body: Body;
  readonly sum: number;
}

export interface State<Body> {
  /** By log position: the record's checksum, or several candidates if its header is damaged too. */
  readonly damaged: ReadonlyMap<number, readonly number[]>;
  /** By log position: an intact copy that has been received but not yet written back. */
  readonly found: ReadonlyMap<number, Copy<Body>>;
}

export interface Step<Body> {
  readonly state: State<Body>;
  readonly outputs: readonly {
    readonly kind: 'write';
    readonly position: number;
    readonly copy: Copy<Body>;
  }[];
}

export function init<Body>(damaged: State<Body>['damaged']): State<Body> {
  return { damaged, found: new Map() };
}

/**
 * Whether a copy of every damaged record has been found, so that the replica could serve again
 * after they are written back and it restarts.
 */
export function isComplete<Body>({ damaged, found }: State<Body>): boolean {
  return damaged.size > 0 && [...damaged.keys()].every((position) => found.has(position));
}

/** Accepts a copy of a damaged record if it has the checksum that the record should have. */
export function receive<Body>(
  state: State<Body>,
  { position, copy }: { readonly position: number; readonly copy: Copy<Body> },
): Step<Body> | undefined {
  const expectedChecksums = state.damaged.get(position);
  if (expectedChecksums === undefined || state.found.has(position)) return undefined;
  if (!expectedChecksums.includes(copy.sum)) return undefined;
  return { state: { ...state, found: new Map(state.found).set(position, copy) }, outputs: [] };
}

const without = <V>(map: ReadonlyMap<number, V>, position: number): ReadonlyMap<number, V> =>
  new Map([...map].filter(([key]) => key !== position));

/** Writes one record back, but only once copies of all damaged records have been found. */
export function patch<Body>(
  state: State<Body>,
  { position }: { readonly position: number },
): Step<Body> | undefined {
  const copy = state.found.get(position);
  if (copy === undefined || !isComplete(state)) return undefined;
  return {
    state: { damaged: without(state.damaged, position), found: without(state.found, position) },
    outputs: [{ kind: 'write', position, copy }],
  };
}

/** The replica has been abandoned, so its damaged records no longer need repair. */
export function retire<Body>(state: State<Body>): Step<Body> {
  return { state: { ...state, damaged: new Map() }, outputs: [] };
}

export const invariants = {
  /**
   * The part of the invariant that one member can check: a copy that will be written back has its
   * record's checksum.
   */
  ExactInv: ({ damaged, found }: State<unknown>): boolean =>
    [...found].every(([position, { sum }]) => damaged.get(position)?.includes(sum) !== false),
};
