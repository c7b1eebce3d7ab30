// The Eclipse Temurin JRE that is downloaded for a machine without Java.
//
// A hash is listed only if two independent sources agree on it. These are the GitHub repositories
// adoptium/marketplace-data, which is the vendor's, and joschi/java-metadata or, for Windows on
// x64, ScoopInstaller/Java.

import { readFileSync } from 'node:fs';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';

export const jreVersion = '21.0.10+7';
const releaseBaseUrl = 'https://github.com/adoptium/temurin21-binaries/releases/download';

const sha256ByBuild: Readonly<Record<string, string>> = {
  x64_linux: '991be6ac6725e76109ecbd131d658f992dcbeacba3a8b4b6650302c8012b52fb',
  aarch64_linux: '3ca84da7c4f57eee8d7e7f0645dc904a3a06456d32b37a4dd57a5e7527245250',
  'x64_alpine-linux': '4f6200277644afe6ad49218ae1dd45ab3d0d0b2ac4109163604e36156a93a306',
  'aarch64_alpine-linux': 'd1cd7b33dcd81293b0b705f4d0e79adce092786be31736a63abe6a4b31841ae5',
  x64_mac: '008d2bb904c0e07500b92bf4b0f8d434d694b13d5189f06358a52d46b1351f37',
  aarch64_mac: 'c3be8c87f1a5cdc727903546eb810e112f94cd7222dac6a9d3f3146ee932008d',
  x64_windows: 'a6ac6789e51a2c245f41430c42e72b39ec706a449812fc5e4cbfc55ceed1e5ae',
  aarch64_windows: 'b32a02d2fc8b41c38faf937599e5841f702000ef1ab39a8ddb22d1c5a1d32740',
};

/** Temurin's names for processors and systems, where they differ from Node's. */
const temurinNames: Readonly<Record<string, string>> = {
  arm64: 'aarch64',
  darwin: 'mac',
  musl: 'alpine-linux',
  win32: 'windows',
};

type System = NodeJS.Platform | 'musl';

export interface JrePin {
  readonly url: string;
  readonly sha256: string;
  /** Where this JRE is installed, or will be. */
  readonly folder: string;
}

/** Looks at the C library that Node has loaded, because a machine may have both. */
function currentSystem(): System {
  try {
    return readFileSync('/proc/self/maps', 'utf8').includes('/ld-musl-')
      ? 'musl'
      : process.platform;
  } catch {
    return process.platform;
  }
}

/** Returns undefined for a platform without a pinned build. */
export function jrePin(
  environment: NodeJS.ProcessEnv,
  system: System = currentSystem(),
  processor: NodeJS.Architecture = process.arch,
): JrePin | undefined {
  const build = [processor, system].map((name) => temurinNames[name] ?? name).join('_');
  const sha256 = environment['BISIM_JRE_SHA256']?.toLowerCase() || sha256ByBuild[build];
  if (sha256 === undefined) return undefined;
  const base = environment['BISIM_JRE_RELEASES'] || releaseBaseUrl;
  const extension = system === 'win32' ? 'zip' : 'tar.gz';
  const file = `OpenJDK21U-jre_${build}_hotspot_${jreVersion.replace('+', '_')}.${extension}`;
  return {
    url: `${base}/jdk-${encodeURIComponent(jreVersion)}/${file}`,
    sha256,
    // Whatever the user states as a hash must not name another folder.
    folder: cacheFolder(`jre-${encodeURIComponent(sha256.slice(0, 16))}`, environment),
  };
}
