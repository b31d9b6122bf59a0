/** The ingredients of a stand-in for a base image. `image` is the name in the Dockerfile. */
export interface Recipe {
  readonly image: string;
  readonly kind: 'go' | 'node';
  /** `1.26`, `24`: the version in the image's name. */
  readonly version: string;
  readonly suite: string;
}

/** This label distinguishes stand-ins from real images. Its value describes the stand-in's content. */
export const standInLabel = 'etcd-nanny.base-image.stand-in';

/** The FROM lines that name an image, and not another stage. `scratch` is Docker's word for none. */
export function baseStages(dockerfile: string) {
  const lines = [...dockerfile.matchAll(/^FROM\s+(--platform=\S+\s+)?(\S+)(?:\s+AS\s+(\S+))?\s*$/gim)];
  const stages = new Set(['scratch', ...lines.map(([, , , stage]) => stage)]);
  return (
    lines
      // Without the registry and the digest: a stand-in has neither.
      .map(([, platform, image = '', stage = '']) => ({
        platform,
        stage,
        written: image,
        image: image.replaceAll(/^docker\.io\/library\/|(\$\{\w+\}|@sha256:\w+)$/g, ''),
      }))
      .filter(({ image }) => !stages.has(image))
  );
}

/** Each base image once. */
export const baseImages = (dockerfile: string): string[] => [
  ...new Set(baseStages(dockerfile).map(({ image }) => image)),
];

/** The stages whose base image has the platform of the finished image. */
export const targetStages = (dockerfile: string): { stage: string; image: string }[] =>
  baseStages(dockerfile).flatMap(({ platform, stage, image }) =>
    platform === undefined ? [{ stage, image }] : [],
  );

/** @throws Error for an image for which no stand-in can be built */
export function recipeOf(image: string): Recipe {
  const [, name, version, suite] = /^(golang|node):(\d+(?:\.\d+)*)-([a-z]+)(?:-slim)?$/.exec(image) ?? [];
  if (name === undefined || version === undefined || suite === undefined)
    throw new Error(
      `${image}: only golang:<version>-<suite> and node:<version>-<suite>[-slim] can be built here.`,
    );
  return { image, kind: name === 'golang' ? 'go' : 'node', version, suite };
}

/** Whether a version such as `1.26.8` is one of those that `1.26` promises. */
export const fits = (promised: string, is: string): boolean =>
  is === promised || is.startsWith(`${promised}.`);

/** Decides by the labels of the image that the builder has under a name; undefined: it has none. */
export function decide(
  labels: Readonly<Record<string, string>> | undefined,
  madeOf: string,
): 'make' | 'current' | 'real' {
  if (labels === undefined) return 'make';
  const stamp = labels[standInLabel];
  if (stamp === undefined) return 'real';
  return stamp === madeOf ? 'current' : 'make';
}
