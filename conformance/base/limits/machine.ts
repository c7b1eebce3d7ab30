/**
 * The cores and the memory that this process may use. Node ignores the limits of a control
 * group's ancestors, so this module reads them itself.
 *
 * Node's modules are loaded on demand, because code that also runs in a browser imports this one.
 */
export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
}

let known: Machine | undefined;

export function machine(): Machine {
  if (known !== undefined) return known;
  const { availableParallelism, totalmem } = process.getBuiltinModule('node:os');
  const limits = controlGroupLimits('');
  known = {
    cores: Math.min(availableParallelism(), limits.cores),
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity, limits.memoryBytes),
  };
  return known;
}

/**
 * Reads the limits of Linux control groups, of version 1 or 2, in the file system below `root`.
 * Where there is no limit, the result is Infinity. A fraction of a core is rounded up.
 */
export function controlGroupLimits(root: string): Machine {
  let cores = Infinity;
  let memoryBytes = Infinity;
  for (const folder of controlGroupFolders(root)) {
    const read = (name: string): string => readOrEmpty(`${folder}/${name}`);
    const bandwidth = read('cpu.max') || `${read('cpu.cfs_quota_us')} ${read('cpu.cfs_period_us')}`;
    const [quota, period] = bandwidth.split(' ');
    cores = Math.min(cores, asLimit(Math.ceil(Number(quota) / Number(period))));
    const bytes = read('memory.max') || read('memory.limit_in_bytes');
    memoryBytes = Math.min(memoryBytes, asLimit(Number(bytes)));
  }
  return { cores, memoryBytes };
}

/** The kernel writes "max" or -1 for no limit. */
const asLimit = (value: number): number => (value > 0 ? value : Infinity);

/**
 * Lists the process's groups and their ancestors. A container may see its own group as the root,
 * in which case the deeper folders do not exist.
 */
function controlGroupFolders(root: string): string[] {
  const memberships = readOrEmpty(`${root}/proc/self/cgroup`).matchAll(/^\d+:([^:\n]*):(.*)$/gm);
  return [...memberships].flatMap(([, controllers = '', path = '']) => {
    // Version 2 has one hierarchy, without a name.
    const hierarchy = controllers.split(',').find((name) => ['', 'cpu', 'memory'].includes(name));
    if (hierarchy === undefined) return [];
    const names = [`${root}/sys/fs/cgroup/${hierarchy}`, ...path.split('/').filter(Boolean)];
    return names.map((_, depth) => names.slice(0, depth + 1).join('/'));
  });
}

function readOrEmpty(path: string): string {
  try {
    return process.getBuiltinModule('node:fs').readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}
