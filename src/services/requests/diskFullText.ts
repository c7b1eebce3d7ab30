/**
 * The text with which a node reports that full disks keep a group from accepting a write. Clients
 * recognize it by its prefix.
 */
const prefix = 'rejects writes: ';

export const diskFullText = (reason: string): string => prefix + reason;

/** Extracts the reason from a node's response, if the response reports full disks. */
export const diskFullReason = (text: string | null): string | undefined =>
  text?.startsWith(prefix) === true ? text.slice(prefix.length) : undefined;
