import { execa } from 'execa';

/**
 * Builds the adapter for replay (`.`) or for fuzzing (`./cluster`). A Go package is one directory, so
 * an overlay adds the helpers of `bisim init` to it.
 */
export async function buildAdapter(goPackage: '.' | './cluster', output: string): Promise<void> {
  const args = ['build', '-overlay', 'overlay.json', '-o', output, goPackage];
  await execa('go', args, { cwd: import.meta.dirname });
}
