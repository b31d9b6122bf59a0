import { withoutFullStop } from '../../../contracts/lib/full-stop.ts';
import type { Config } from '../../../lib/config.ts';
import { ecrUri } from '../../../lib/ecr-uri.ts';
import { isOldDocker } from '../../../lib/image-compression.ts';
import { type ImageUse, memberImage, unreachableImage } from '../../../lib/unreachable-image.ts';
import type { World } from '../../system/world.ts';
import { note, type Outcome, ok, problem } from '../finding.ts';
import type { Account, EcrImage } from './account.ts';

/** Undefined when the image is somewhere else than in ECR. */
export function ecrImageOf(uri: string): EcrImage | undefined {
  const [, account, region, repository, imageTag = 'latest', imageDigest] = ecrUri.exec(uri) ?? [];
  if (account === undefined || region === undefined || repository === undefined) return undefined;
  return { account, region, repository, reference: imageDigest ? { imageDigest } : { imageTag } };
}

interface ImageView {
  readonly account: Account;
  readonly region: string;
  readonly config: Config;
}

/** Judges an image that a setting names. */
export async function checkImage(
  { account, region, config }: ImageView,
  uri: string,
  use: ImageUse,
): Promise<Outcome> {
  const unreachable = unreachableImage(uri, config.egress, region, use);
  if (unreachable !== undefined) {
    const [says = '', ...remedy] = unreachable.split(/(?<=\.) (?=[A-Z])/);
    return problem(withoutFullStop(says), remedy.join(' '));
  }
  const inEcr = ecrImageOf(uri);
  const found = inEcr && (await account.image(inEcr));
  const unset = `or unset ${use.setting} so that cdk deploy builds it.`;
  if (found === 'missing') return problem(`there is no ${uri}`, `Push it there, ${unset}`);
  if (found !== undefined && found.length > 0 && !found.includes('linux/arm64'))
    return problem(
      `${uri} is for ${found.join(', ')}, and ${use.tasks} run on linux/arm64`,
      `Build it with docker build --platform linux/arm64, ${unset}`,
    );
  return found === undefined ? note(`${uri}; not checked whether the registry has it`) : ok(uri);
}

/** The image is built at deploy, by `CDK_DOCKER` or docker (cdk-assets, "Docker"), and the members' Dockerfile needs BuildKit. */
export async function checkDocker(
  { env, capture }: Pick<World, 'env' | 'capture'>,
  use: ImageUse,
): Promise<Outcome> {
  const docker = env.CDK_DOCKER ?? 'docker';
  const image = `the ${use.tasks}' image`;
  const isOfMembers = use === memberImage;
  const other = `Or set ${use.setting} to an existing image${isOfMembers ? ': docs/development/image.md' : ''}.`;
  const run = (...args: string[]) =>
    capture(docker, args, { ...env }).catch((error: Error) => ({
      code: 127,
      stdout: '',
      stderr: error.message,
    }));
  const server = await run('version', '--format', '{{.Server.Version}}');
  if (server.code === 127)
    return problem(
      `${docker} is not installed, and cdk deploy builds ${image} with it`,
      `Install it. ${other}`,
    );
  if (server.code !== 0) {
    // Finch and nerdctl have no such field (containerd/nerdctl#2083). They have no buildx either, and always use BuildKit.
    if ((await run('info')).code === 0) return ok(`${docker}, builds ${image} at deploy`);
    const [why = ''] = server.stderr.trim().split('\n');
    return problem(`${docker} does not answer: ${why}`, `Start it, and check that you may use it. ${other}`);
  }
  const version = server.stdout.trim();
  const builds = ok(`${docker} ${version}, builds ${image} at deploy`);
  if (!isOfMembers) return builds;
  const buildx = await run('buildx', 'version');
  if (buildx.code !== 0 && isOldDocker(version)) {
    if (env.DOCKER_BUILDKIT === '1') return builds;
    return problem(
      `${docker} ${version} does not use BuildKit by default, and ${image} needs it`,
      `Set DOCKER_BUILDKIT=1 for the deploy. ${other}`,
    );
  }
  if (buildx.code !== 0)
    return problem(
      `${docker} ${version} has no buildx, which ${image} needs`,
      `Install it (docker-buildx-plugin). ${other}`,
    );
  return builds;
}
