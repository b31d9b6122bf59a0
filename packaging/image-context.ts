import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Copies the build context of the member image, as its ignore file lists it, from one root folder to another. */
export function copyImageContext(from: string, to: string): void {
  const ignoreFile = readFileSync(join(from, 'node-image/Dockerfile.dockerignore'), 'utf8');
  for (const [, part = ''] of ignoreFile.matchAll(/^!(.+)$/gm))
    cpSync(join(from, part), join(to, part), { recursive: true });
}
