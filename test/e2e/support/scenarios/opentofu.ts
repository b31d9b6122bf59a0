import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemMachine } from '../../../../node-image/binaries/machine.ts';
import { repoDir, type TestCloud } from '../cloud/cloud.ts';
import { condaProgram, mustRun } from './conda-program.ts';

export interface Installed {
  readonly tofu: string;
  /** Has the provider's filesystem mirror and the workspaces. */
  readonly folder: string;
}

export const findOpenTofu = (): Promise<string> => condaProgram('tofu', 'opentofu', '1.11.5');

/** Finds OpenTofu and installs the provider as the guide describes. */
export async function installOpenTofu(folder: string): Promise<Installed> {
  const building = mustRun(join(repoDir, 'terraform/install'), join(folder, 'plugins'));
  const [tofu] = await Promise.all([findOpenTofu(), building]);
  return { tofu, folder };
}

const header = `terraform {
  required_providers {
    etcdnanny = { source = "terraform.local/etcd-nanny/etcdnanny" }
  }
}
`;

type Deployment = Pick<TestCloud['cloud'], 'apiUrl' | 'region' | 'credentials'>;

export type Workspace = Awaited<ReturnType<typeof workspace>>;

/** An initialized root module with its own state. It sees only the local cloud's credentials and the local mirror. */
export async function workspace({ tofu, folder }: Installed, { cloud }: { readonly cloud: Deployment }) {
  const cwd = mkdtempSync(join(folder, 'workspace-'));
  const isolated = systemMachine({
    HOME: cwd,
    AWS_EC2_METADATA_DISABLED: 'true',
    CHECKPOINT_DISABLE: '1',
    TF_INPUT: '0',
    TF_CLI_ARGS: '-no-color',
    NANNY_URL: cloud.apiUrl,
    AWS_REGION: cloud.region,
    AWS_ACCESS_KEY_ID: cloud.credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: cloud.credentials.secretAccessKey,
  });
  /** `text` has both output streams without their line wrapping. */
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await isolated.exec(tofu, args, { cwd });
    return { code, stdout: String(stdout), text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') };
  };
  const exits = async (expected: number, ...args: string[]) => {
    const result = await run(...args);
    if (result.code !== expected)
      throw new Error(`tofu ${args.join(' ')} exited with ${result.code}, not ${expected}: ${result.text}`);
    return result;
  };
  const write = (configuration: string) => writeFileSync(join(cwd, 'main.tf'), header + configuration);
  write('');
  await exits(0, 'init', `-plugin-dir=${join(folder, 'plugins')}`);
  return {
    cwd,
    write,
    run,
    /** These functions return the output, and throw it if the exit code is not the expected one. */
    succeeds: async (...args: string[]) => (await exits(0, ...args)).text,
    fails: async (...args: string[]) => (await exits(1, ...args)).text,
    apply: async () => (await exits(0, 'apply', '-auto-approve')).text,
    plansNothing: async () => (await exits(0, 'plan', '-detailed-exitcode')).text,
    plansChanges: async () => (await exits(2, 'plan', '-detailed-exitcode')).text,
    /** The attributes of each resource in the state, by address. */
    async state() {
      const { values } = JSON.parse((await exits(0, 'show', '-json')).stdout);
      const resources = values?.root_module.resources ?? [];
      return Object.fromEntries(
        resources.map(({ address, values, tainted }) => [address, { ...values, tainted }]),
      );
    },
  };
}
