/**
 * Tells whether a folder lies on a network file system. There another machine may write beside us:
 * its kernel does not know what ours has locked, and an fsync may promise what it does not keep.
 */
import { readFile, stat, statfs } from 'node:fs/promises';

/** By the number that Linux gives their kind. */
const networkKinds: ReadonlyMap<number, string> = new Map([
  [0x69_69, 'nfs'],
  [0x51_7b, 'smb'],
  [0xff_53_4d_42, 'cifs'],
  [0xfe_53_4d_42, 'smb2'],
  [0x56_4c, 'ncp'],
  [0x00_c3_64_00, 'ceph'],
  [0x0b_d0_0b_d0, 'lustre'],
  [0x47_50_46_53, 'gpfs'],
  [0x19_83_03_26, 'beegfs'],
  [0x20_03_05_28, 'orangefs'],
  [0x53_46_41_4f, 'afs'],
  [0x6b_41_46_53, 'afs'],
  [0x73_75_72_45, 'coda'],
]);

/** Programs make these: what kind it is stands in the list of mounts alone. */
const fuse = 0x65_73_55_46;
/** Those known to lie on disks of this machine, or of the one that it runs in. */
const localPrograms = /^(fuseblk|virtiofs|fuse\.(fuse-overlayfs|bindfs|mergerfs|gocryptfs|encfs))$/;

export class NetworkFolder extends Error {
  override readonly name = 'NetworkFolder';
}

export async function refuseNetworkFolder(folder: string): Promise<void> {
  if (process.platform !== 'linux') return;
  const { type } = await statfs(folder);
  const mounts = type === fuse ? await readFile('/proc/self/mountinfo', 'utf8') : '';
  const kind = networkKind(type, mounts, (await stat(folder)).dev);
  if (kind === undefined) return;
  throw new NetworkFolder(
    `${folder} is on a network file system (${kind}), where locks cannot ` +
      'exclude other machines. Use a folder on a local disk.',
  );
}

/** `mounts` is Linux's mountinfo, `device` the number of the folder's; undefined: it is local. */
export function networkKind(type: number, mounts: string, device: number): string | undefined {
  if (type !== fuse) return networkKinds.get(type >>> 0);
  const number = BigInt(device);
  const major = ((number >> 8n) & 0xfffn) | ((number >> 32n) & ~0xfffn);
  const minor = (number & 0xffn) | ((number >> 12n) & 0xffffff00n);
  const mount = mounts.split('\n').find((line) => line.split(' ')[2] === `${major}:${minor}`);
  // After a lone dash: the kind, what is mounted, and options.
  const kind = mount?.split(' - ')[1]?.split(' ')[0] ?? 'fuse';
  return localPrograms.test(kind) ? undefined : kind;
}
