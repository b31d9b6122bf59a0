import { join } from 'node:path';
import { openStateFile } from '../aws/state-file.ts';
import { LocalCloudError, readCloudFile } from '../runtime/state.ts';

/** Deployment settings as text, as `cdk deploy -c key=value` takes them. */
export type SettingTexts = Readonly<Record<string, string>>;

/** The Region and the settings of one start. */
export interface Site {
  readonly region: string;
  readonly settings: SettingTexts;
  /** Keeps the settings for later starts. */
  save(): void;
}

const defaultRegion = 'us-east-1';

/** Settings that depend on this machine, with the reason why a user cannot give them. */
const decidedLocally = new Map([
  ['nodeImageUri', 'members run the nanny of this installation'],
  ['etcdVersions', 'it offers the versions that "nanny local fetch" has fetched'],
  ['vpcCidr', 'its addresses follow from --port'],
  ['vpcId', 'it creates its own VPCs'],
]);

/** A change of these would cut the existing tenants off from their table or their subnets. */
const fixedSettings = ['deploymentName', 'zones'];

/**
 * Merges the given settings into those of the last start. An empty value removes a setting.
 * @throws LocalCloudError for a setting that the local cloud cannot have, or a change that the state would not survive
 */
export function openSite(
  stateDir: string,
  given: { readonly region?: string | undefined; readonly settings?: SettingTexts | undefined },
): Site {
  const file = openStateFile(join(stateDir, 'settings.json'), { settings: {} as SettingTexts });
  const before = file.state.settings;
  const merged = Object.entries({ ...before, ...given.settings }).filter(([, value]) => value !== '');
  for (const [key] of merged) {
    const why = decidedLocally.get(key);
    if (why) throw new LocalCloudError(`The local cloud does not take the setting ${key}: ${why}.`);
  }
  const settings = Object.fromEntries(merged);
  const regionBefore = readCloudFile(stateDir)?.region;
  const region = given.region ?? regionBefore ?? defaultRegion;
  if (!/^[a-z]{2,4}(-[a-z]+)+-\d+$/.test(region))
    throw new LocalCloudError(`"${region}" is not a Region. Give one such as us-west-2.`);
  if (regionBefore !== undefined) {
    const problem =
      region === regionBefore
        ? impossibleChange(before, settings)
        : `is in ${regionBefore}, not in ${region}`;
    if (problem) throw new LocalCloudError(`The state in ${stateDir} ${problem}. Give another --state.`);
  }
  return {
    region,
    settings,
    save() {
      file.state.settings = settings;
      file.save();
    },
  };
}

function impossibleChange(before: SettingTexts, now: SettingTexts): string | undefined {
  const fixed = fixedSettings.find((key) => before[key] !== now[key]);
  if (fixed !== undefined) {
    const was = before[fixed] === undefined ? `without ${fixed}` : `with ${fixed}=${before[fixed]}`;
    return `was created ${was}, and that setting cannot change`;
  }
  const [had, wanted] = [Number(before.cells ?? 1), Number(now.cells ?? 1)];
  // The CDK app explains what is wrong with any other value.
  if (!Number.isInteger(wanted) || wanted < 1 || prefixLengthFor(had) === prefixLengthFor(wanted))
    return undefined;
  return `has addresses for ${had > 8 ? '9 to 16 cells' : had > 1 ? '2 to 8 cells' : 'one cell'}, not for ${wanted}`;
}

/** Cells that create their own VPCs divide the cloud's /16. @throws LocalCloudError if they do not fit */
export function prefixLengthFor(cells: number): number {
  if (cells > 16) throw new LocalCloudError(`The local cloud has addresses for 16 cells, not for ${cells}.`);
  return cells > 8 ? 20 : cells > 1 ? 19 : 16;
}
