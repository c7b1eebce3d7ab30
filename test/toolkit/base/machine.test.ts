import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { controlGroupLimits } from '../../../conformance/base/limits/machine.ts';

function limitsOf(memberships: string, files: Record<string, string | number>) {
  const root = mkdtempSync(join(tmpdir(), 'bisim-cgroup-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, content: string | number) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${content}\n`);
  };
  write('proc/self/cgroup', memberships);
  for (const [path, content] of Object.entries(files)) write(`sys/fs/cgroup/${path}`, content);
  return controlGroupLimits(root);
}

const unlimited = { cores: Infinity, memoryBytes: Infinity };

describe('the limits of control groups', () => {
  it('are read in a container of version 2', () => {
    const limits = limitsOf('0::/', { 'cpu.max': '150000 100000', 'memory.max': 2 ** 32 });
    expect(limits).toEqual({ cores: 2, memoryBytes: 2 ** 32 });
  });

  it('are the lowest of a group and its ancestors', () => {
    const limits = limitsOf('0::/jobs/one', {
      'jobs/cpu.max': '300000 100000',
      'jobs/memory.max': 2 ** 33,
      'jobs/one/cpu.max': 'max 100000',
      'jobs/one/memory.max': 2 ** 31,
      'jobs/two/cpu.max': '100000 100000',
    });
    expect(limits).toEqual({ cores: 3, memoryBytes: 2 ** 31 });
  });

  it('are read in a container of version 1, which sees its own group as the root', () => {
    const limits = limitsOf('5:memory:/docker/a1\n4:cpuset:/docker/a1\n3:cpu,cpuacct:/docker/a1', {
      'cpu/cpu.cfs_quota_us': 20_000,
      'cpu/cpu.cfs_period_us': 100_000,
      'memory/memory.limit_in_bytes': 2 ** 30,
    });
    expect(limits).toEqual({ cores: 1, memoryBytes: 2 ** 30 });
  });

  it('are infinite if none is set, or the system has no control groups', () => {
    expect(limitsOf('0::/', { 'cpu.max': 'max 100000', 'memory.max': 'max' })).toEqual(unlimited);
    const files = { 'cpu/cpu.cfs_quota_us': -1, 'cpu/cpu.cfs_period_us': 100_000 };
    expect(limitsOf('1:cpu:/', files)).toEqual(unlimited);
    expect(controlGroupLimits(import.meta.dirname)).toEqual(unlimited);
  });
});
