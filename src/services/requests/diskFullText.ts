/** How a node reports that full disks keep a group from accepting a write. Earlier versions use the same prefix. */
const prefix = 'rejects writes: ';

export const diskFullText = (reason: string): string => prefix + reason;

/** Extracts the reason from a node's response, if the response reports full disks. */
export const diskFullReason = (text: string | null): string | undefined =>
  text?.startsWith(prefix) === true ? text.slice(prefix.length) : undefined;
