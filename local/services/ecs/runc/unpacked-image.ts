import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';

/** Where `npm run image -- --builder buildah` keeps its store and its results. */
export const imagesFolder = (repoDir: string): string => join(repoDir, '.cache/images');

/** Has the image's files in `rootfs`, and its configuration in `config.json`. */
export const unpackedImageFolder = (
  repoDir: string,
  architecture: string = process.arch === 'x64' ? 'amd64' : process.arch,
): string => join(imagesFolder(repoDir), `linux-${architecture}`);

/** OCI Image Format Specification, config.md. */
const configurationSchema = z.object({
  config: z.object({
    User: z.string().default(''),
    Env: z.array(z.string()).default([]),
    Entrypoint: z.array(z.string()).default([]),
    Cmd: z.array(z.string()).default([]),
    WorkingDir: z.string().default('/'),
    Labels: z.record(z.string(), z.string()).default({}),
  }),
});

export type UnpackedImage = z.infer<typeof configurationSchema>['config'] & { readonly rootfs: string };

/** Undefined if the folder has no image. */
export function readUnpackedImage(folder: string): UnpackedImage | undefined {
  try {
    const { config } = configurationSchema.parse(
      JSON.parse(readFileSync(join(folder, 'config.json'), 'utf8')),
    );
    return { ...config, rootfs: join(folder, 'rootfs') };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
