// The Eclipse Temurin JRE that is downloaded for a machine without Java.
//
// A hash is listed only if two independent sources agree on it. These are the GitHub repositories
// adoptium/marketplace-data, which is the vendor's, and joschi/java-metadata or, for Windows on
// x64, ScoopInstaller/Java.

import { readFileSync } from 'node:fs';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';

export const jreVersion = '25.0.5.1+2';
const releaseBaseUrl = 'https://github.com/adoptium/temurin25-binaries/releases/download';

/** This release has no build for Windows on arm64. */
const sha256ByBuild: Readonly<Record<string, string>> = {
  x64_linux: '2edef9e4f81ec5ee426d023336d4cfbd7b4644e99884e7a73a6a867b70b17acf',
  aarch64_linux: 'c6161dcfb365024fbfbcda265343d562d6f821c78dd8e7aeaeaf294893f6ff8b',
  'x64_alpine-linux': 'b3d29ef8453da5e29c86b1ae08d8ed2a02597782b4ab5637e87f87b6bcc4cba9',
  'aarch64_alpine-linux': '2d50e05c4120fb1f35ced1a3cc53aa83040e5732c4e5955461cf2749db69cc2f',
  x64_mac: 'fac7e81bba96b45cfc3381dbc8bbca6ffd129e3e30aed70493245b61dde7d639',
  aarch64_mac: '70adbb3ce5cf924c8b60dd84272fdd5fba6d021014aa0c1f5cf66a198bd270c5',
  x64_windows: '3260a1b9899f30ac80d737daafc053042c525249f52d066101fbf81d78d73f25',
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
  const file = `OpenJDK25U-jre_${build}_hotspot_${jreVersion.replace('+', '_')}.${extension}`;
  return {
    url: `${base}/jdk-${encodeURIComponent(jreVersion)}/${file}`,
    sha256,
    // Whatever the user states as a hash must not name another folder.
    folder: cacheFolder(`jre-${encodeURIComponent(sha256.slice(0, 16))}`, environment),
  };
}
