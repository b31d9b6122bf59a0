import type { Machine } from '../../node-image/binaries/machine.ts';
import { architectureOf, type Builder, must, runVisibly } from './builder.ts';
import type { DockerCli } from './docker-cli.ts';

export function dockerBuilder(docker: DockerCli, machine: Machine): Builder {
  const inspect = (image: string, format: string) =>
    machine.exec(docker.path, ['image', 'inspect', '--format', format, image]);
  return {
    stores: [architectureOf(machine)],
    async labelsOf(image) {
      const { code, stdout } = await inspect(image, '{{json .Config.Labels}}');
      return code === 0 ? (JSON.parse(stdout.toString('utf8')) ?? {}) : undefined;
    },
    async load({ name, roots, labels, environment }) {
      const root = roots.get(architectureOf(machine))!;
      const changes = [
        ...Object.entries(labels).map(([key, value]) => `LABEL ${key}="${value}"`),
        ...Object.entries(environment).map(([key, value]) => `ENV ${key}=${value}`),
      ].flatMap((change) => ['--change', change]);
      await must(machine, 'tar', ['--numeric-owner', '-C', root, '-cf', `${root}.tar`, '.']);
      await must(machine, docker.path, ['import', ...changes, `${root}.tar`, name]);
    },
    async build(args, { tag }) {
      await runVisibly(docker.path, [...docker.build, ...args], { ...machine.env, ...docker.env });
      const { stdout } = await inspect(tag, '{{.Size}} {{.Architecture}}');
      const [size, architecture] = stdout.toString('utf8').trim().split(' ');
      return `${(Number(size) / 1e6).toFixed(0)} MB, ${architecture}`;
    },
  };
}
